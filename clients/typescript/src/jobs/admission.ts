/**
 * Admission control for a worker that cannot lend its slots.
 *
 * A job that has made a call keeps its slot until it ends. So where jobs wait long between their
 * calls, fewer jobs begin. The **origin** of a job is the lane of its first call, and the
 * **bottleneck** of an origin is the lane in which its jobs wait later. Ids name the lanes.
 *
 * Promises: the first job of an origin is always admitted, and so are jobs that do not wait long.
 */
import { clock } from "../clock.js";

/** A shorter wait between two calls does not hold up other jobs noticeably. */
const LONG_WAIT_MS = 1000;
/** Another lane counts as a bottleneck only if so many recent jobs have called the same lanes. */
const RECENT_JOBS = 16;
/** These bound the memory: the lanes that are remembered of a job, and the origins. */
const MAX_LANES = 8;
const MAX_ROUTES = 1000;

/** One admitted job. */
export interface Occupant {
  readonly origin: string;
  /** The lane of its waiting call, and since when a later call waits, by `clock.now`. */
  wait?: { readonly lane: string; readonly since: number } | undefined;
}

/** What the jobs of one origin have done. */
interface Route {
  /** The lanes of each recent job, joined. */
  recent: string[];
  bottleneck?: string;
  slowUntil: number;
}

export class Admission {
  readonly #occupants = new Set<Occupant>();
  /** The latest comes last. */
  readonly #routes = new Map<string, Route>();

  constructor(private readonly slots: () => number) {}

  /** Returns the bottleneck of an origin if its jobs have half of the slots that others leave. */
  obstacleOf(origin: string): string | undefined {
    const [all, now] = [[...this.#occupants], clock.now()];
    const siblings = all.filter((it) => it.origin === origin);
    const stalled = siblings.find(({ wait }) => wait && now - wait.since > LONG_WAIT_MS);
    const lane = stalled?.wait?.lane ?? this.#bottleneckOf(origin, now);
    if (lane === undefined) return undefined;
    const recent = lane === origin ? [] : (this.#routes.get(origin)?.recent ?? []);
    if (recent.some((lanes) => lanes !== recent[0] || !lanes.includes(lane))) return undefined;
    const taken = all.filter((it) => it.wait ?? this.#bottleneckOf(it.origin, now)).length;
    return siblings.length < Math.max(this.slots() - taken, 1) ? undefined : lane;
  }

  enter(origin: string): Occupant {
    const occupant = { origin };
    this.#occupants.add(occupant);
    return occupant;
  }

  endWait(occupant: Occupant): void {
    const [{ origin, wait }, now] = [occupant, clock.now()];
    occupant.wait = undefined;
    if (wait === undefined || now - wait.since <= LONG_WAIT_MS) return;
    // Half of the slots for twice the time lose no more work than the wait itself.
    const slowUntil = now + 2 * (now - wait.since);
    Object.assign(this.#routeOf(origin), { bottleneck: wait.lane, slowUntil });
  }

  /** `lanes` are those in which the job has called. */
  leave(occupant: Occupant, lanes: readonly string[]): void {
    this.#occupants.delete(occupant);
    if (lanes.length < (this.#routes.has(occupant.origin) ? 1 : 2)) return;
    const route = this.#routeOf(occupant.origin);
    route.recent = [lanes.slice(0, MAX_LANES).join(), ...route.recent].slice(0, RECENT_JOBS);
  }

  #bottleneckOf(origin: string, now: number): string | undefined {
    const route = this.#routes.get(origin);
    return route !== undefined && route.slowUntil > now ? route.bottleneck : undefined;
  }

  #routeOf(origin: string): Route {
    const route = this.#routes.get(origin) ?? { recent: [], slowUntil: 0 };
    this.#routes.delete(origin);
    this.#routes.set(origin, route);
    if (this.#routes.size > MAX_ROUTES) this.#routes.delete(this.#routes.keys().next().value ?? "");
    return route;
  }
}
