import type { Usage } from "../connection.js";
import { NotOpenError } from "../errors.js";
import type { TokenCount as WireTokenCount } from "../gen/turnstile/v1/throttle_pb.js";
import type { Report } from "../observation.js";
import type { Reconciled, TokenCount } from "../permit.js";
import type { Admission } from "./admission.js";
import type { NodeCalls } from "./node_calls.js";
import type { NodeLink } from "./node_link.js";
import { writeDone, writeObserve, writeStarted, type StartedCall } from "./session_codec.js";
import type { PermitListener, SessionPermit } from "./session_permit.js";
import { StartReports } from "./start_reports.js";

/**
 * Reports what callers do with their permits: in the session that granted them, or by unary calls
 * where the session cannot.
 */
export class HeldPermits implements PermitListener {
  readonly #link: NodeLink;
  readonly #calls: NodeCalls;
  readonly #admission: Admission;
  readonly #sendGiveBack: (requestId: string) => void;
  /** The ids that callers have chosen, of the permits that are open in the current session. */
  readonly #ids = new Set<string>();
  readonly #starts = new StartReports((calls) => {
    this.#link.send((writer) => {
      writeStarted(writer, calls);
    });
  });

  constructor(
    link: NodeLink,
    calls: NodeCalls,
    admission: Admission,
    sendGiveBack: (requestId: string) => void,
  ) {
    this.#link = link;
    this.#calls = calls;
    this.#admission = admission;
    this.#sendGiveBack = sendGiveBack;
  }

  /** Whether a call is running whose duration the node should learn. */
  get isTiming(): boolean {
    return this.#starts.isTiming;
  }

  hold(requestId: string): void {
    this.#ids.add(requestId);
  }

  holds(requestId: string): boolean {
    return this.#ids.has(requestId);
  }

  start(permit: SessionPermit): void {
    if (this.#isOfCurrentSession(permit)) this.#starts.add(permit);
  }

  done(permit: SessionPermit): void {
    if (this.#isOfCurrentSession(permit)) this.#sendDone(permit, this.#starts.end(permit));
  }

  /** Ends a request in the session only. Its permit goes on like one of a lost session. */
  detach(permit: SessionPermit): void {
    const { id, grant, isStartReported } = permit;
    // Without an age, the node would assume that the call has started by now.
    const mayStartLater = !isStartReported && grant.deliveryBound > 0n;
    const latest = mayStartLater ? { id, age: grant.deliveryBound } : undefined;
    this.#sendDone(permit, this.#starts.interrupt(permit) ?? latest);
    permit.session = undefined;
  }

  #sendDone(permit: SessionPermit, started: StartedCall | undefined): void {
    this.#ids.delete(permit.id);
    this.#admission.release(permit);
    this.#link.send((writer) => {
      writeDone(writer, permit.id, started, { keepsHold: permit.hold !== undefined });
    });
  }

  async giveBack(permit: SessionPermit): Promise<void> {
    if (this.#isOfCurrentSession(permit) && this.#link.isOpen) {
      if (!permit.isStartReported) {
        this.#ids.delete(permit.id);
        this.#starts.end(permit);
        this.#admission.release(permit);
        this.#sendGiveBack(permit.id);
        // This message also ends the hold.
        if (permit.hold !== undefined) await this.#link.flush();
        return;
      }
      // In a session, a slot cannot be returned after its start was reported. A unary call can.
      this.done(permit);
    }
    try {
      await this.#calls.make((node, withinMs) => node.giveBack(permit.grant.token, withinMs));
    } catch (error) {
      // The slot's window has passed, so there is nothing to return.
      if (!(error instanceof NotOpenError)) throw error;
    }
  }

  async reconcile(permit: SessionPermit, usage: Usage): Promise<Reconciled> {
    const wire = { $typeName: "turnstile.v1.Usage" as const, ...usage };
    const { token } = permit.grant;
    const { refunded, overage } = await this.#calls.make((node, withinMs) =>
      node.reconcile(token, wire, withinMs),
    );
    return { refunded: toTokens(refunded), overage: toTokens(overage) };
  }

  /** Any session takes a report. There is none if the call has outlasted an idle one. */
  observe({ grant: { token } }: SessionPermit, report: Report): void {
    if (!this.#link.isOpen) {
      this.#calls.makeOnce((node, withinMs) => node.observe(token, report, withinMs));
      return;
    }
    this.#link.send((writer) => {
      writeObserve(writer, token, report);
    });
  }

  onSessionEnding(): void {
    this.#starts.flush();
  }

  onSessionLost(): void {
    this.#ids.clear();
    this.#starts.clear();
  }

  /** Whether the permit is open in the current session. The end of a session ends its permits. */
  #isOfCurrentSession(permit: SessionPermit): boolean {
    return permit.session === this.#link.session;
  }
}

function toTokens(count: WireTokenCount | undefined): TokenCount {
  return {
    tokens: Number(count?.tokens ?? 0n),
    inputTokens: Number(count?.inputTokens ?? 0n),
    outputTokens: Number(count?.outputTokens ?? 0n),
  };
}
