/** The interceptors of one call of axios, which are chosen at the call and run after its wait. */
import type { Config } from "./axios.js";

/** A request's configuration with the defaults of its instance. */
export type Merged = Config & { adapter?: unknown };

type Handler = ((value: unknown) => unknown) | null | undefined;

interface Options {
  readonly synchronous?: boolean | undefined;
  readonly runWhen?: ((config: Merged) => unknown) | null;
}

interface Interceptor extends Options {
  readonly fulfilled: Handler;
  readonly rejected: Handler;
}

interface Interceptors {
  use(fulfilled: Handler, rejected: Handler, options?: Options): unknown;
  forEach(visit: (interceptor: Interceptor) => void): void;
}

/** An object of the class `Axios`. */
export interface Sender {
  readonly interceptors: Record<"request" | "response", Interceptors>;
  request(config: Merged): Promise<unknown>;
}

/** Exchanges the adapter in a configuration. */
export interface AdapterSwitch {
  toOwn(config: Merged): void;
  toThrottled(config: Merged): void;
}

/** Returns a sender without defaults, which has the interceptors that axios would choose now. */
export function senderFor(
  Axios: new (defaults: object) => Sender,
  { interceptors }: Sender,
  config: Merged,
  adapters: AdapterSwitch,
): Sender {
  const sender = new Axios({});
  let normalized: Merged | undefined;
  interceptors.request.forEach(({ fulfilled, rejected, synchronous, runWhen }) => {
    if (typeof runWhen === "function") {
      normalized ??= normalize(new Axios({}), config);
      if (runWhen(normalized) === false) return;
    }
    sender.interceptors.request.use(
      fulfilled && ((given) => intercept(fulfilled, given as Merged, adapters)),
      rejected && ((error) => throttled(rejected(error), adapters)),
      { synchronous },
    );
  });
  interceptors.response.forEach(({ fulfilled, rejected }) => {
    sender.interceptors.response.use(fulfilled, rejected);
  });
  return sender;
}

/** Returns the configuration as axios shows it to `runWhen`. The request goes no further. */
function normalize(probe: Sender, config: Merged): Merged {
  let normalized = config;
  const runWhen = (given: Merged) => (normalized = given);
  probe.interceptors.request.use(() => new Promise(() => undefined), null, { runWhen });
  // The actual request reports a wrong option.
  probe.request(config).catch(() => undefined);
  return normalized;
}

/** An interceptor sees the program's own adapter, and whichever it leaves is throttled. */
function intercept(
  fulfilled: NonNullable<Handler>,
  config: Merged,
  adapters: AdapterSwitch,
): unknown {
  adapters.toOwn(config);
  try {
    return throttled(fulfilled(config), adapters);
  } catch (error) {
    // axios still sends this configuration if a synchronous interceptor handles its own error.
    adapters.toThrottled(config);
    throw error;
  }
}

function throttled(result: unknown, adapters: AdapterSwitch): unknown {
  if (typeof result !== "object" || result === null) return result;
  if ("then" in result && typeof result.then === "function")
    return Promise.resolve<unknown>(result).then((config) => throttled(config, adapters));
  adapters.toThrottled(result);
  return result;
}
