export { throttledAdapter } from "./adaptors/axios.js";
export { throttledAxios } from "./adaptors/axios_instance.js";
export {
  throttledFetch,
  type FetchOptions,
  type PlannedRequest,
  type ThrottledFetch,
} from "./adaptors/fetch.js";
export type { RequestToSign } from "./adaptors/fetch_request.js";
export { throttledGoogle, type GoogleOptions } from "./adaptors/google.js";
export type { AdaptorOptions } from "./adaptors/limit.js";
export { Allocation, AllocationClient, type AllocationClientOptions } from "./allocation.js";
export type {
  AcquireOptions,
  Algorithm,
  AnyConnection,
  AnyLimit,
  CalendarQuota,
  ConcurrencyLimit,
  Connection,
  ConnectionWithLimit,
  ConnectionWithLimits,
  Dimension,
  Follow,
  Headroom,
  HeadroomSwitch,
  JobScoping,
  OnUnreachable,
  PenalizeOptions,
  Period,
  RateLimit,
  Scope,
  Scoping,
  Source,
  Tenant,
  TryOptions,
  Usage,
} from "./connection.js";
export type { Credentials } from "./credentials.js";
export {
  acquire,
  close,
  defaultTurnstile,
  takeOver,
  throttle,
  tryAcquire,
  tryThrottle,
  wrap,
} from "./default.js";
export {
  AlreadyGrantedError,
  BoundReachedError,
  ClosedError,
  DeadlineExceededError,
  DeferredError,
  HoldLostError,
  InvalidRequestError,
  LimitsDifferError,
  NestedCallError,
  NotNowError,
  NotOpenError,
  RequestIdReusedError,
  SupersededError,
  ThrottleError,
  UnavailableError,
  type ThrottleErrorCode,
  type ThrottleErrorDetails,
} from "./errors.js";
export type { Hold } from "./hold.js";
export type { Logger } from "./base/log.js";
export type { Observation, ObserveOptions, Reading } from "./observation.js";
export type { Permit, PermitOrder, Reconciled, ReconcileOptions, TokenCount } from "./permit.js";
export { Throttler, type TryThrottleOptions } from "./throttler.js";
export { Turnstile, type NodeSettings, type TurnstileOptions } from "./turnstile.js";
