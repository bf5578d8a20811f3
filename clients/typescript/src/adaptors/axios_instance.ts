/** Instances of axios whose requests wait before their interceptors run. */
import { saveInstances } from "../arguments/instances.js";
import { parseOptions } from "../arguments/request.js";
import { snapshotOf } from "../arguments/snapshot.js";
import type { AnyConnection } from "../connection.js";
import type { Throttler } from "../throttler.js";
import {
  SHARED_OPTIONS,
  adapting,
  forwardCancellation,
  targetOf,
  uploadError,
  type Adapter,
  type Config,
} from "./axios.js";
import { senderFor, type AdapterSwitch, type Merged, type Sender } from "./axios_interceptors.js";
import { withEarlySlot } from "./early_slot.js";
import { Limit, OPTIONS, connectionFor, type AdaptorOptions, type ConnectionOf } from "./limit.js";
import { watchUpload } from "./upload.js";

/** The default export of axios. */
export interface AxiosModule {
  create(): unknown;
  getUri(config?: never): string;
  getAdapter(adapters: never): unknown;
}

type ConfigOf<A extends AxiosModule> = NonNullable<Parameters<A["getUri"]>[0]>;

interface Instance extends Sender {
  readonly defaults: Merged;
  create(config?: unknown): Instance;
}

interface Library extends Instance {
  readonly Axios: (new (defaults: object) => Instance) & { readonly prototype: object };
  getAdapter(adapters: unknown, config: Merged): Adapter;
  mergeConfig(defaults: Merged, config: unknown): Merged;
}

interface Settings {
  readonly axios: Library;
  readonly limit: Limit;
  readonly connectionOf: ConnectionOf<Config>;
}

/** What the program had set in place of each adapter of ours. A retry passes ours in again. */
const ownAdapters = new WeakMap<object, unknown>();

/**
 * Returns an instance of axios that sends each request and each of its redirects when the
 * connection has room: `throttledAxios(turnstile, slack, axios).create({ baseURL })`. Interceptors
 * and the timeout run after the wait.
 *
 * `connection` may be a function of the request's configuration, which returns `null` for a request
 * without a limit.
 *
 * @throws TypeError or RangeError if an argument is wrong.
 */
export function throttledAxios<A extends AxiosModule>(
  throttler: Throttler,
  connection: ConnectionOf<ConfigOf<A>>,
  axios: A,
  options: AdaptorOptions = {},
): ReturnType<A["create"]> {
  if (typeof (axios as Partial<AxiosModule> | undefined)?.getAdapter !== "function") {
    throw new TypeError(
      "axios has no getAdapter: pass the default export of axios 1.6 or later, and call create " +
        "on the result",
    );
  }
  parseOptions(options, OPTIONS);
  const limit = new Limit(throttler, options);
  const settings = { axios, limit, connectionOf: connection } as unknown as Settings;
  return wrap(settings, settings.axios.create()) as ReturnType<A["create"]>;
}

function wrap(settings: Settings, instance: Instance): Instance {
  const { Axios } = settings.axios;
  const { defaults, interceptors } = instance;
  const request = async (first?: unknown, second?: object) =>
    await send(settings, instance, typeof first === "string" ? { ...second, url: first } : first);
  // Methods such as `get` call the `request` of their object.
  const front = Object.assign(new Axios(defaults), { request });
  const methods = Object.getOwnPropertyNames(Axios.prototype)
    .filter((name) => name !== "constructor")
    .map((name) => [name, (Reflect.get(front, name) as () => unknown).bind(front)] as const);
  const create = (config?: unknown) => wrap(settings, instance.create(config));
  return Object.assign(request, Object.fromEntries(methods), {
    request,
    create,
    defaults,
    interceptors,
  });
}

async function send(settings: Settings, instance: Instance, given: unknown): Promise<unknown> {
  const { axios, limit, connectionOf } = settings;
  // The program may change its objects and the defaults, such as a token, while the request waits.
  const merged = axios.mergeConfig(instance.defaults, given ?? {});
  const method = (merged.method ?? instance.defaults.method ?? "get").toLowerCase();
  const copies = snapshotOf(merged, [...SHARED_OPTIONS, "headers"]);
  const restoreInstances = saveInstances(copies);
  const config = { ...merged, ...copies, method };

  // The adapter reports a failed wait, so that axios and its interceptors treat it as any error.
  let errorFor: ((last: Config) => unknown) | undefined;
  const adapters = adapterSwitch(settings, (last) => {
    const failure = errorFor;
    errorFor = undefined;
    if (failure) throw failure(last);
  });
  const sender = senderFor(axios.Axios, instance, config, adapters);
  const start = () => {
    restoreInstances();
    const first = { ...config, ...copies };
    adapters.toThrottled(first);
    return sender.request(first);
  };
  const fail = (error: unknown) => {
    errorFor ??= () => error;
    return start();
  };

  const waits = new AbortController();
  const stopForwarding = forwardCancellation(config, waits);
  const stopWatching = watchUpload(config.data, (error) => {
    errorFor = (last) => uploadError(error, last);
    waits.abort(error);
  });
  const outgoing = { ...targetOf(config), body: () => bodyOf(config), signal: waits.signal };
  try {
    return await withEarlySlot(limit, earlyConnection(connectionOf, config), outgoing, start, fail);
  } finally {
    stopForwarding();
    stopWatching();
  }
}

/** The throttled adapters call `check` before anything else. */
function adapterSwitch(settings: Settings, check: (last: Config) => void): AdapterSwitch {
  const { axios, limit, connectionOf } = settings;
  const ownOf = ({ adapter }: Merged) => ownAdapters.get(adapter as object) ?? adapter;
  return {
    toOwn(config) {
      config.adapter = ownOf(config);
    },
    toThrottled(config) {
      const own = ownOf(config) ?? axios.defaults.adapter;
      const throttled = adapting(limit, connectionOf, (last) => axios.getAdapter(own, last)(last));
      const adapter: Adapter = async (last) => {
        check(last);
        return await throttled(last);
      };
      ownAdapters.set(adapter, own);
      config.adapter = adapter;
    },
  };
}

/** A function may need what interceptors add. The adapter calls it again, and reports its error. */
function earlyConnection(connectionOf: ConnectionOf<Config>, config: Config): AnyConnection | null {
  try {
    return connectionFor(connectionOf, config);
  } catch {
    return null;
  }
}

/** The body for an estimate of tokens, which is made before axios serializes it. */
function bodyOf({ data }: Config): unknown {
  const isJson = Object.prototype.toString.call(data) === "[object Object]";
  return isJson && !("pipe" in (data as object)) ? JSON.stringify(data) : data;
}
