/**
 * The types by which one signature of `throttle` takes no, one or two type arguments:
 * `throttle<Result>` and `throttle<Argument, Result>`.
 *
 * Overloads would be simpler, but programs that replace or decorate `throttle` lose their inferred
 * types with them.
 */
/* eslint-disable @typescript-eslint/no-explicit-any -- `unknown` would refuse such programs. */
import type { Permit } from "./permit.js";

/** A result, or its promise. */
export type ResultOf<T> = T | PromiseLike<T>;

/** What a function gets, and what it may return besides its result. */
export interface Signature {
  argument: any;
  ignored: any;
}

type Invariant<T> = (value: T) => T;

/** `U` is `ResultOf<T>` unless the caller has stated two type arguments. */
export type SignatureOf<T, U> =
  Invariant<U> extends Invariant<ResultOf<T>>
    ? // eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- `throttle<void>` takes any function
      { argument: Permit; ignored: [T] extends [void] ? unknown : never }
    : { argument: T; ignored: never };

/**
 * A function that declares the types of its parameters itself. Because of the second signature, the
 * compiler does not infer the parameters of other functions from this type.
 */
interface Declared<R> {
  (argument: any, second?: any): R;
  // eslint-disable-next-line @typescript-eslint/no-unused-vars, @typescript-eslint/no-unnecessary-type-parameters -- see above
  <_>(argument: any, second?: any): R;
}

/** The function of `throttle`. Whatever type it declares, its first argument is the permit. */
export type ThrottledFunction<S extends Signature, R> =
  ((permit: S["argument"], signal?: AbortSignal) => R) | Declared<R | S["ignored"]>;
