/** Typed programs. The compiler checks them, and the tests check that they also run. */
/* eslint-disable @typescript-eslint/no-unnecessary-type-parameters -- The signature has them. */
import assert from "node:assert/strict";
import { test } from "node:test";

import {
  acquire,
  throttle,
  tryAcquire,
  tryThrottle,
  wrap,
  type AnyConnection,
  type Connection,
  type Permit,
} from "../src/index.js";
import { FakeTurnstile, installFake } from "../src/testing/index.js";

const slack: Connection = {
  platform: "slack",
  connection: "acme",
  rateLimit: { requestCount: 1000, windowSeconds: 60 },
};

type IsSame<A, B> = unknown extends B ? false : [A, B] extends [B, A] ? true : false;

/** Compiles only if the result has exactly the type of `expected`. */
async function check<A, B>(
  expected: A,
  result: Promise<B>,
  ...wrongType: IsSame<A, B> extends true ? [] : [never]
): Promise<void> {
  assert.deepEqual([await result, ...wrongType], [expected]);
}

const ONE = Number("1");
const one = () => Promise.resolve(ONE);

test("throttle takes the type of an argument and of a result", async () => {
  using installed = installFake();
  const { fake } = installed;
  type Asked = <T, U>(connection: Connection, fn: (arg: T) => Promise<U>) => Promise<U>;
  const signatures: Asked[] = [
    throttle,
    fake.throttle.bind(fake),
    <T, U>(connection: Connection, fn: (arg: T) => Promise<U>) => throttle(connection, fn),
    <T, U>(connection: Connection, fn: (arg: T) => Promise<U>) => throttle<T, U>(connection, fn),
    <T, U>(to: Connection, fn: (arg: T) => Promise<U>) => fake.throttle<T, U>(to, fn),
  ];
  for (const asked of signatures) await check(ONE, asked<string, number>(slack, one));
  const count = (arg: { requestId: string }) => Promise.resolve(Math.sign(arg.requestId.length));
  await check(ONE, throttle(slack, count));
  await check(ONE, throttle<undefined, number>(slack, one));
  await check(ONE, throttle<number, number>(slack, one));
  await check(ONE, fake.throttle<Permit, number>(slack, count));
  await check(
    ONE,
    throttle<{ extra?: number }, number>(slack, (arg) => Promise.resolve(arg.extra ?? 1)),
  );
  // @ts-expect-error -- The result is not a string.
  await throttle<Permit, string>(slack, one);
});

test("programs with no or one type argument keep their types", async () => {
  using installed = installFake();
  const options = { requestId: "id" };
  const idOf = installed.fake.throttle(slack, (permit) => permit.requestId, options);
  await check(options.requestId, idOf);
  await check(ONE, throttle(slack, one));
  await check(ONE, throttle<Promise<number>>(slack, one));
  await check(
    ONE,
    throttle<number>(slack, (permit) => Math.sign(permit.requestId.length)),
  );
  await check(
    ONE,
    throttle(slack, (_, signal) => Number(signal?.aborted ?? true)),
  );
  // eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- as programs write it
  await throttle<void>(slack, (permit) => permit.requestId);
  const withRetries = (_permit: Permit, retries = 1) => retries;
  await check(ONE, throttle(slack, withRetries));
  const load = <T = number>() => one() as Promise<T>;
  await check(ONE, throttle(slack, load));
  const permit = await throttle(slack, <T>(value: T) => value, { requestId: "other" });
  assert.equal(permit.requestId, "other");
  // @ts-expect-error -- The result is not a string.
  await throttle<string>(slack, () => 1);
  // @ts-expect-error -- A permit has no such property.
  await throttle(slack, (permit) => permit.missing === undefined);
});

test("programs can replace, override and decorate throttle", async () => {
  using installed = installFake();
  const permit = await installed.fake.acquire(slack);
  const decorated =
    <A extends unknown[], R>(fn: (...args: A) => R) =>
    (...args: A) =>
      fn(...args);
  class Counting extends FakeTurnstile {
    override async throttle<T>(
      connection: AnyConnection,
      fn: (permit: Permit, signal?: AbortSignal) => T,
    ): Promise<Awaited<T>> {
      return await super.throttle<T>(connection, fn, { label: "counted" });
    }
  }
  const replacements: (typeof throttle)[] = [
    (_, fn) => Promise.resolve(fn(permit)),
    (connection, fn, options) => throttle(connection, fn, options),
    async <T>(_: Connection, fn: (permit: Permit) => T): Promise<Awaited<T>> => await fn(permit),
    decorated(throttle),
  ];
  for (const replacement of replacements) await check(ONE, replacement(slack, one));
  await check(ONE, new Counting().throttle(slack, one));
});

test("a function may have an optional second parameter of its own", async () => {
  using installed = installFake();
  const { fake } = installed;
  const withDefault = (_permit: Permit | null, retries = 1) => Promise.resolve(retries);
  const withOptional = (_permit: unknown, page?: { size: number }) => page?.size ?? ONE;
  const withRest = (_permit: unknown, ...pages: number[]) => pages.length + 1;
  await check(ONE, throttle<Promise<number>>(slack, withDefault));
  await check(ONE, throttle<number>(slack, withOptional));
  await check(ONE, throttle<number>(slack, withRest));
  await check(ONE, throttle<Permit, number>(slack, withDefault));
  await check(ONE, fake.throttle<Promise<number>>(slack, withDefault));
  await check(
    ONE,
    throttle(slack, (permit, page?: number) => page ?? Math.sign(permit.requestId.length)),
  );
  await check(
    ONE,
    throttle<number>(slack, (permit, page?: number) => page ?? Math.sign(permit.requestId.length)),
  );
  const tried = ONE as number | null;
  await check(tried, tryThrottle(slack, withDefault));
  await check(tried, tryThrottle<number>(slack, withOptional));
  await check(tried, fake.tryThrottle(slack, withRest));
  await check(
    tried,
    tryThrottle(slack, (permit, page?: number) => page ?? Number(permit !== null)),
  );
  // @ts-expect-error -- No call would pass the page.
  await throttle<number>(slack, (_permit: Permit, page: number) => page);
  // @ts-expect-error -- The result is not a string.
  await throttle<string>(slack, withOptional);
});

test("the second parameter of an inline function is the signal", async () => {
  using installed = installFake();
  const [none] = [] as AbortSignal[];
  await check(
    none,
    throttle(slack, (_, signal) => signal),
  );
  await check(
    none,
    throttle(slack, (_, signal?) => signal),
  );
  await check(
    none,
    throttle(slack, (...args) => args[1]),
  );
  await check(
    none,
    throttle<typeof none>(slack, (_, signal) => signal),
  );
  await check(
    none as typeof none | null,
    installed.fake.tryThrottle(slack, (_, signal) => signal),
  );
  // @ts-expect-error -- A signal has no such property.
  await throttle<boolean>(slack, (_, signal) => signal?.missing === undefined);
  const permit = await tryThrottle(slack, <T>(value: T) => value, { requestId: "id" });
  assert.equal(permit?.requestId, "id");
});

test("programs can replace the other plain functions", async () => {
  using installed = installFake();
  const { fake } = installed;
  const tries: (typeof tryThrottle)[] = [
    (_, fn) => Promise.resolve(fn(null)),
    (_, fn) => Promise.resolve(fn(null, AbortSignal.abort())),
    (connection, fn, options) => tryThrottle(connection, fn, options),
    <T>(to: Connection, fn: (permit: Permit | null) => T) => fake.tryThrottle(to, fn),
    <T>(to: AnyConnection, fn: (permit: Permit | null, signal?: AbortSignal) => T) =>
      tryThrottle<T>(to, fn),
  ];
  for (const replacement of tries) await check(ONE as number | null, replacement(slack, one));
  const acquires: [typeof acquire, typeof tryAcquire] = [
    (to: Connection) => acquire(to),
    (to: Connection) => tryAcquire(to),
  ];
  for (const replacement of acquires) assert.ok(await replacement(slack));
  const wraps: typeof wrap = <This, A extends unknown[], T>(
    to: Connection | ((...args: A) => Connection),
    fn: (this: This, ...args: A) => T,
  ) => wrap(to, fn);
  await check(ONE, wraps(slack, one)());
});
