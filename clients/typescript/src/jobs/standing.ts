/**
 * Where one run of a job stands in the queues: its tickets, its lanes, and what it looks for.
 *
 * Must not: record an interruption, or know a framework.
 */
import { clock } from "../clock.js";
import type { AcquireOptions } from "../connection.js";
import { DeferredError } from "../errors.js";
import { allLimits, type ParsedRequest } from "../request.js";
import type { Admission, Occupant } from "./admission.js";
import { Alarm } from "./alarm.js";
import { blockingLimits } from "./blocker.js";
import { Deferral } from "./deferral.js";
import { keyOf, type Look } from "./handover.js";
import { laneKeyOf, type Member } from "./lane.js";
import { lookAgain, probeRequestOf } from "./look.js";
import { TOLERANCE_SECONDS, Wait, type Seat } from "./wait.js";
import { WaitingRoom, type Probe, type Sender } from "./waiting_room.js";

/** How long a job whose turn has come waits for its admission, and how often it checks. */
const ADMISSION_MS = 500;
const ADMISSION_CHECK_MS = 25;

/** How an integration lets the calls of a job wait. */
export interface WaitPolicy {
  /** What the jobs of its worker share. */
  readonly room?: WaitingRoom | undefined;
  /** These bound the jobs that have begun, in a worker that lends slots and in one that cannot. */
  readonly seat?: Seat | undefined;
  readonly admission?: Admission | undefined;
  /** Returns how long a request that begins now may wait; `undefined` means without end. */
  readonly deferAfterSeconds?: ((member: Member) => number | undefined) | undefined;
  /**
   * Returns the time after which a call waits only to spare its job a deferral. The call is
   * deferred after all if its timeout or its signal would end that wait.
   */
  readonly briefSeconds?: (() => number) | undefined;
  /** Whether a call is deferred even if there is room. */
  readonly holdsBack?: ((member: Member) => boolean) | undefined;
  /** Whether even a first call goes before the first calls of other jobs. */
  readonly passesBacklog?: ((member: Member) => boolean) | undefined;
  /** Whether later calls queue like first calls. */
  readonly isPlain?: boolean | undefined;
  /** Called when a request got its slot or was deferred, with the seconds that it has waited. */
  readonly onAnswer?:
    ((member: Member, seconds: number, error?: DeferredError) => void) | undefined;
}

/** What a standing needs to know of its run. */
export interface RunState {
  readonly isRunning: () => boolean;
  /** Whether a deferral would make the job run again. */
  readonly mayDefer: () => boolean;
  /** Whether the job has a call that is neither granted nor deferred yet. */
  readonly hasOpenCall: () => boolean;
}

/** One call of a job while it waits. */
export interface Call {
  readonly wait: Wait;
  readonly member: Member;
  /** Ends the wait, however it has ended. */
  end(): void;
  /** Notes that the call begins. */
  granted(): void;
  /** Forgets the ticket that a node has refused. Returns whether it was one of the job. */
  dropTicket(): boolean;
  /** Returns the deferral that an error of the wait stands for, unless the error is final. */
  deferralOf(error: unknown): Deferral | undefined;
  /** Whether a deferral would have ended the wait by now, if the job had not begun. */
  hasStayed(): boolean;
}

export class Standing {
  /** The newest ticket of each connection. */
  readonly tickets: Map<string, string>;
  /** The lanes in which it has asked or looked, by their keys. */
  readonly members = new Map<string, Member>();
  /** Number of requests that got their slot. */
  calls = 0;
  readonly #policy: WaitPolicy;
  readonly #run: RunState;
  readonly #room: WaitingRoom;
  /** The call at which the previous run was deferred. */
  readonly #look: Look | undefined;
  /** The id of the lane of the first call. */
  #origin: string | undefined;
  #occupant: Occupant | undefined;

  constructor(
    policy: WaitPolicy,
    run: RunState,
    former: { readonly tickets: Map<string, string>; readonly look: Look | undefined },
  ) {
    this.tickets = former.tickets;
    this.#look = former.look;
    this.#policy = policy;
    this.#run = run;
    this.#room = policy.room ?? new WaitingRoom();
  }

  get looks(): boolean {
    return this.#look !== undefined;
  }

  /** Leaves all lanes at the end of the run. */
  leave(): void {
    const members = [...this.members.values()];
    for (const member of members) this.#room.leave(member);
    if (this.#occupant === undefined) return;
    const called = members.filter((it) => it.hasBegun).map((it) => it.lane.id);
    this.#policy.admission?.leave(this.#occupant, called);
  }

  /**
   * Returns nothing if the job may make a call. A job that is not admitted queues at its bottleneck
   * instead, whose owner can estimate when the job should return.
   */
  holdBack(request: ParsedRequest, sender: Sender): Promise<Deferral | undefined> | undefined {
    const { admission, deferAfterSeconds } = this.#policy;
    if (admission === undefined || this.#occupant || !this.#run.mayDefer()) return undefined;
    const [, member] = this.#memberOf(request);
    const origin = (this.#origin ??= member.lane.id);
    const mayHold = this.calls === 0 && deferAfterSeconds?.(member) !== undefined;
    const lane = mayHold ? admission.obstacleOf(origin) : undefined;
    if (lane === undefined) return undefined;
    if (lane === member.lane.id)
      this.#room.remember(member.lane, { request: probeRequestOf(request), sender });
    const probe = this.#room.probeOf(lane);
    if (probe === undefined) return undefined;
    const look = { lane, cost: probe.request.cost, ...(lane !== origin && { origin }) };
    // A parallel call may be admitted meanwhile.
    return this.#poll(probe, look, request.signal).then((error) =>
      this.#occupant ? undefined : Deferral.of(error, 0, look),
    );
  }

  /** Begins the wait of a request. `own` are the options of its caller. */
  call(request: ParsedRequest, own: AcquireOptions, sender: Sender): Call {
    const [room, member] = this.#memberOf(request);
    const [{ lane }, key] = [member, keyOf(request)];
    const { seat, admission, deferAfterSeconds, holdsBack, onAnswer } = this.#policy;
    const { briefSeconds, isPlain = false } = this.#policy;
    const { mayDefer, hasOpenCall } = this.#run;
    const isPatient = (own.maxWaitSeconds ?? own.deferAfterSeconds) === undefined;
    const brief = () => (isPatient ? briefSeconds?.() : undefined) ?? Infinity;
    const patience = () => {
      if (!mayDefer()) return undefined;
      const longest = Math.max(brief(), (own.timeoutSeconds ?? Infinity) - 2 * TOLERANCE_SECONDS);
      const seconds = Math.min(deferAfterSeconds?.(member) ?? Infinity, longest);
      return seconds === Infinity ? undefined : seconds;
    };
    const wait = new Wait(request, {
      ...{ room, member, sender, seat, isPlain, hasOpenCall },
      patience: isPatient ? patience : undefined,
      holdsBack: () => mayDefer() && holdsBack?.(member) === true,
      passesBacklog: isPatient && this.#policy.passesBacklog?.(member) === true,
      calls: () => this.calls,
    });
    const remember = () => {
      room.remember(lane, { request: probeRequestOf(request), sender });
    };
    lane.ask(member);
    const occupant = this.#run.isRunning()
      ? (this.#occupant ??= admission?.enter(lane.id))
      : undefined;
    if (occupant !== undefined) {
      occupant.wait = { lane: lane.id, since: this.calls > 0 ? clock.now() : Infinity };
      if (!member.hasBegun && lane.id !== occupant.origin) remember();
    }
    return {
      wait,
      member,
      end: () => {
        room.endWait(member);
        if (occupant !== undefined) admission?.endWait(occupant);
      },
      granted: () => {
        onAnswer?.(member, wait.seconds);
        // Looks must not go on stating limits that the code has changed.
        if (!member.hasBegun && room.hasProbe(lane)) remember();
        lane.call(member, request);
        this.calls += 1;
      },
      dropTicket: () => {
        const isOwn = member.ticket !== undefined || own.ticket !== request.ticket;
        if (member.ticket !== undefined) member.ticket = undefined;
        else if (isOwn && this.tickets.get(key) === request.ticket) this.tickets.delete(key);
        return isOwn;
      },
      deferralOf: (error) => {
        if (!(error instanceof DeferredError)) return Deferral.of(error);
        this.tickets.set(key, error.ticket);
        remember();
        request.causeWatcher?.blockedBy(blockingLimits.get(error));
        onAnswer?.(member, wait.seconds, error);
        const look = { lane: lane.id, cost: request.cost, patience: own.deferAfterSeconds };
        return Deferral.of(error, wait.patience ?? own.deferAfterSeconds, look);
      },
      hasStayed: () => mayDefer() && wait.seconds > brief() + TOLERANCE_SECONDS,
    };
  }

  /**
   * Returns a new deferral with the key of its connection, unless the turn of the job is near, or
   * only its code can find out.
   */
  async lookAgain(signal: AbortSignal): Promise<[string, Deferral] | undefined> {
    const look = this.#look;
    const probe = look && this.#room.probeOf(look.lane);
    if (look === undefined || probe === undefined) return undefined;
    const { deferAfterSeconds, admission, onAnswer } = this.#policy;
    const [[, member], key] = [this.#memberOf(probe.request), keyOf(probe.request)];
    const patience = () => look.patience ?? deferAfterSeconds?.(member) ?? Infinity;
    if (!this.tickets.has(key) || deferAfterSeconds?.(member) === undefined) return undefined;
    const error = await this.#poll(probe, look, signal);
    if (error === undefined) return undefined;
    const origin = look.origin ?? look.lane;
    const isCrowded = () => admission?.obstacleOf(origin) !== undefined;
    const seconds = isCrowded() ? 0 : patience();
    if (error.retryAfterSeconds <= seconds + TOLERANCE_SECONDS) {
      // The job waits before its code runs, which could take a lock that the admitted jobs need.
      const [alarm, until] = [new Alarm(signal), clock.now() + ADMISSION_MS];
      while (isCrowded() && clock.now() < until && !signal.aborted)
        await alarm.wait(clock.now() + ADMISSION_CHECK_MS);
      if (!isCrowded()) {
        this.#occupant = admission?.enter(origin);
        return undefined;
      }
    }
    onAnswer?.(member, 0, error);
    const deferral = Deferral.of(error, seconds, look);
    return deferral && [key, deferral];
  }

  async #poll(probe: Probe, look: Look, signal?: AbortSignal): Promise<DeferredError | undefined> {
    const key = keyOf(probe.request);
    this.#memberOf(probe.request);
    const error = await lookAgain(probe, look, this.tickets.get(key), signal);
    if (error !== undefined) this.tickets.set(key, error.ticket);
    return error;
  }

  /** Code that outlives its job does not count against the worker. */
  #memberOf(request: ParsedRequest): [WaitingRoom, Member] {
    if (!this.#run.isRunning()) {
      const room = new WaitingRoom();
      return [room, room.join(request)];
    }
    const key = laneKeyOf(request);
    const member = this.members.get(key) ?? this.#room.join(request);
    member.isSerial ||= allLimits(request).some((it) => it.concurrency && it.count === 1);
    this.members.set(key, member);
    return [this.#room, member];
  }
}
