/**
 * The types by which one signature of `throttle` takes no, one or two type arguments:
 * `throttle<Result>` and `throttle<Argument, Result>`.
 *
 * Overloads would be simpler, but programs that replace or decorate `throttle` lose their inferred
 * types with them. With a plain union of function types, generic functions lose theirs.
 */
/* eslint-disable @typescript-eslint/no-explicit-any -- `unknown` would refuse such programs. */
import type { Permit } from "../permit.js";

/** A result, or its promise. */
export type ResultOf<T> = T | PromiseLike<T>;

type Invariant<T> = (value: T) => T;

/** `U` is `ResultOf<T>` unless the caller has stated two type arguments. */
type IfBothStated<T, U, Then, Else> = Invariant<U> extends Invariant<ResultOf<T>> ? Else : Then;

/**
 * `T` if both type arguments are stated, and otherwise `Permit`. While `U` is generic, the compiler
 * ignores a branch that is `any`, and takes this for `T`.
 */
export type ArgumentOf<T, U> = { stated: T; [other: number]: Permit }[IfBothStated<
  T,
  U,
  "stated",
  any
>];

/** What a function may return. For `throttle<void>` that is anything, as for other callbacks. */
export type ReturnOf<T, U> =
  | ResultOf<U>
  // eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- as programs write it
  | ([T] extends [void] ? IfBothStated<T, U, never, any> : never);

/**
 * Further arguments that a function must accept. A caller has none, and a replacement of `throttle`,
 * for which the type is generic, may pass any.
 */
export interface Slack<Argument = any> {
  argument: Argument;
}

/**
 * A function whose further parameters are optional. The two signatures differ in their type
 * parameters, so the compiler does not use this type for the parameters of an inline function.
 */
interface OfPermitOnly<A, R> {
  /* eslint-disable-next-line @typescript-eslint/no-unused-vars,
    @typescript-eslint/no-unnecessary-type-parameters -- see above */
  <Unused>(permit: A): R;
  (permit: A): R;
}

/**
 * The default of `K`, which makes a conditional type the union of its branches. No call infers `K`.
 */
export type Both = any;

/**
 * `F`, or for a caller also a function that has an optional second parameter of its own. While `K`
 * is generic, as it is in a replacement and during inference, the compiler takes this for `F`.
 */
type OrOfPermitOnly<F, A, R, K extends true> = K extends true ? F : OfPermitOnly<A, R>;

/** The function of `throttle`. Whatever types it declares, it gets the permit and the signal. */
export type ThrottledFunction<A, B, R, S extends Slack, K extends true> = OrOfPermitOnly<
  (permit: A | S["argument"], signal?: B | S["argument"]) => R,
  A,
  R,
  K
>;

/** The function of `tryThrottle`. */
export type TriedFunction<R, K extends true> = OrOfPermitOnly<
  (permit: Permit | null, signal?: AbortSignal) => R,
  Permit | null,
  R,
  K
>;
