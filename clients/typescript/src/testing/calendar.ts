/** The periods of calendar quotas by the fake clock. */
import type { Period } from "../connection.js";
import { throttleError } from "../errors.js";
import type { ParsedCalendar } from "../arguments/rate_limits.js";

const MILLISECOND = 1_000_000n;

/** A half-open period, in nanoseconds of the fake clock. */
export interface Bounds {
  readonly start: bigint;
  readonly end: bigint;
}

export class Calendar {
  readonly #originMs: number;
  /** The last period that was found, for each kind and zone. */
  readonly #found = new Map<string, Bounds>();

  /** `origin` is the date at which the fake clock is 0. */
  constructor(origin: Date) {
    this.#originMs = origin.getTime();
  }

  dateAt(at: bigint): Date {
    return new Date(this.#originMs + Number(at / MILLISECOND));
  }

  /** @throws InvalidRequestError if the zone is unknown. `field` is the name of the limit. */
  check(field: string, quota: ParsedCalendar, now: bigint): void {
    try {
      this.periodAt(quota, now);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      const rule = 'must be the name of a time zone, such as "America/Los_Angeles"';
      throw throttleError(`${field}.timeZone is ${JSON.stringify(quota.timeZone)}: it ${rule}`, {
        code: "INVALID_ARGUMENT",
        reason: "BAD_INPUT",
        field: `${field}.timeZone`,
        rule,
      });
    }
  }

  /** The period that contains the time `at`. */
  periodAt({ per, timeZone = "UTC" }: ParsedCalendar, at: bigint): Bounds {
    const key = `${per} ${timeZone}`;
    const last = this.#found.get(key);
    if (last !== undefined && last.start <= at && at < last.end) return last;
    // `Temporal` also accepts offsets and timestamps, which nodes do not.
    if (!/^[a-z]/i.test(timeZone)) throw new RangeError("only a name is a zone");
    const origin = BigInt(this.#originMs) * MILLISECOND;
    const [start, end] = periodOf(per, new Temporal.ZonedDateTime(origin + at, timeZone));
    const bounds = { start: start.epochNanoseconds - origin, end: end.epochNanoseconds - origin };
    this.#found.set(key, bounds);
    return bounds;
  }
}

type Interval = readonly [start: Temporal.ZonedDateTime, end: Temporal.ZonedDateTime];

function periodOf(per: Period, time: Temporal.ZonedDateTime): Interval {
  if (per === "hour") return hourOf(time);
  const today = time.toPlainDate();
  const first = per === "day" ? today : today.with({ day: 1 });
  const next = first.add(per === "day" ? { days: 1 } : { months: 1 });
  const end = next.toZonedDateTime(time.timeZoneId);
  // A zone that goes back across midnight has this date a second time.
  if (end.epochNanoseconds <= time.epochNanoseconds) return hourOf(time);
  return [first.toZonedDateTime(time.timeZoneId), end];
}

/** The hour that is repeated at the end of summer time is two periods. */
function hourOf(time: Temporal.ZonedDateTime): Interval {
  const minute = time.round({ smallestUnit: "minute", roundingMode: "floor" });
  const start = minute.subtract({ minutes: minute.minute });
  const end = start.add({ hours: 1 });
  // An offset can change by half an hour.
  return [start.subtract({ minutes: start.minute }), end.add({ minutes: (60 - end.minute) % 60 })];
}
