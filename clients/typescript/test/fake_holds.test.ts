/** Places, leases and calendar periods of the fake client. */
import assert from "node:assert/strict";
import { test } from "node:test";

import { HoldLostError, takeOver, type AnyLimit } from "../src/index.js";
import { FakeTurnstile, installFake } from "../src/testing/index.js";
import { gate, holdOf, isFull, places } from "./support/holds.js";

const DAY = 86_400;
const having = (...rateLimits: AnyLimit[]) => ({ platform: "crm", connection: "acme", rateLimits });

test("a free place goes to the lowest niceness, and a slow call keeps its own", async () => {
  const [fake, one, { opened, open }] = [new FakeTurnstile(), places(1, 30), gate()];
  const order: string[] = [];
  const calls = [
    fake.throttle(one, () => opened, { cost: 9 }),
    fake.throttle(one, () => order.push("export"), { niceness: 9 }),
    fake.throttle(one, () => order.push("user")),
  ];
  await fake.advance(DAY);
  assert.deepEqual([order.length, fake.inFlight], [0, 1]);
  open();
  await Promise.all(calls);
  assert.deepEqual([order, fake.inFlight], [["user", "export"], 0]);
});

test("a request that waits for a place of its scope takes nothing meanwhile", async () => {
  const [fake, app] = [new FakeTurnstile(), having({ requestCount: 3, windowSeconds: 60 })];
  const mailbox = (name: string) => ({ scopes: [{ name, rateLimit: { maxConcurrent: 1 } }] });
  const first = await fake.acquire(app, mailbox("a"));
  const second = fake.acquire(app, mailbox("a"));
  await fake.acquire(app, mailbox("b"));
  assert.equal(fake.waiting.length, 1);
  await first.giveBack();
  await second;
  assert.notEqual(await fake.tryAcquire(app), null);
});

test("reserved places stay free for urgent requests", async () => {
  const [fake, one] = [new FakeTurnstile(), having({ maxConcurrent: 2, headroom: { reserve: 1 } })];
  await fake.acquire(one, { niceness: 5 });
  assert.equal(await fake.tryAcquire(one, { niceness: 5 }), null);
  assert.notEqual(await fake.tryAcquire(one), null);
});

test("a request waits for a place until its patience ends", async () => {
  const [fake, one] = [new FakeTurnstile(), places(1)];
  const hold = holdOf(await fake.acquire(one));
  await assert.rejects(fake.acquire(one, { maxWaitSeconds: 0 }), { reason: "NOT_NOW" });
  const deferred = assert.rejects(fake.acquire(one, { deferAfterSeconds: 2 }), /DeferredError/);
  const patient = fake.acquire(one, { maxWaitSeconds: 10 });
  await fake.advance(9);
  await deferred;
  await hold.end();
  assert.equal((await patient).waitedSeconds, 9);
});

test("in an outage, a hold is lost at 90 % of its lease, and freed at 100 %", async () => {
  const [fake, one] = [new FakeTurnstile(), places(1, 10)];
  const lost = assert.rejects(
    fake.throttle(one, () => gate().opened),
    HoldLostError,
  );
  fake.setReachable(false);
  await fake.advance(8.9);
  fake.setReachable(true);
  fake.setReachable(false);
  await fake.advance(9);
  await lost;
  fake.setReachable(true);
  assert.equal((await Promise.all([fake.acquire(one), fake.advance(1)]))[0].waitedSeconds, 1);
});

test("a hold that is handed on lasts for one lease, unless it is taken over", async (t) => {
  const [{ fake, restore }, one] = [installFake(), places(1, 10)];
  t.after(restore);
  const text = await fake.throttle(one, (permit) => (permit.handOn as () => string)());
  await fake.advance(9);
  const hold = await takeOver(text);
  await fake.advance(DAY);
  assert.ok(await isFull(fake, one));
  assert.equal(hold.handOn(), text);
  await fake.advance(10);
  await assert.rejects(takeOver(text), { reason: "NOT_HELD" });
  assert.equal(await isFull(fake, one), false);
});

const LOS_ANGELES = { per: "day", timeZone: "america/los_angeles" } as const;
const PERIODS = [
  ["summer time begins", LOS_ANGELES, "2027-03-13T20:00Z", "03-14T08:00", "03-15T07:00"],
  ["summer time ends", LOS_ANGELES, "2027-11-06T20:00Z", "11-07T07:00", "11-08T08:00"],
  ["a leap day", { per: "month" }, "2028-01-31T23:59:59.5Z", "02-01T00:00", "03-01T00:00"],
  [
    "an hour repeats",
    { ...LOS_ANGELES, per: "hour" },
    "2027-11-07T08:30Z",
    "11-07T09:00",
    "11-07T10:00",
  ],
  [
    "a zone has half hours",
    { per: "hour", timeZone: "Asia/Kolkata" },
    "2027-01-01T00:00Z",
    "01-01T00:30",
    "01-01T01:30",
  ],
  [
    "a zone goes back by half an hour",
    { per: "hour", timeZone: "Australia/Lord_Howe" },
    "2027-04-03T13:10Z",
    "04-03T14:00",
    "04-03T15:30",
  ],
  [
    "a day has no midnight",
    { per: "day", timeZone: "America/Havana" },
    "2027-03-13T20:00Z",
    "03-14T05:00",
    "03-15T04:00",
  ],
] as const;

for (const [name, period, start, ...expected] of PERIODS) {
  test(`a quota opens at the boundaries of its periods: ${name}`, async () => {
    const fake = new FakeTurnstile({ startsAt: new Date(start) });
    const one = having({ requestCount: 1, ...period });
    const calls = [1, 2, 3].map(() => fake.throttle(one, () => fake.date.toISOString()));
    await fake.advance(70 * DAY);
    assert.deepEqual(
      (await Promise.all(calls)).slice(1).map((date) => date.slice(5)),
      expected.map((minute) => `${minute}:00.000Z`),
    );
  });
}

test("pace spreads what is left of a quota over the time that is left", async () => {
  const fake = new FakeTurnstile({ startsAt: new Date("2027-01-01T00:30Z") });
  const one = having({ requestCount: 5, per: "hour", headroom: { pace: true } });
  await fake.acquire(one, { cost: 2 });
  const calls = [1, 2, 3, 4].map(() => fake.throttle(one, () => fake.nowSeconds, { niceness: 1 }));
  await fake.advance(3600);
  assert.deepEqual(await Promise.all(calls), [0, 600, 1200, 1800]);
});

test("an unknown zone and a wrong date are refused", async () => {
  const error = { name: "InvalidRequestError", field: "rateLimits[0].timeZone" };
  for (const timeZone of ["Mars/Olympus", "+02:00", "2027-01-01T00:00Z"]) {
    const one = having({ requestCount: 1, per: "day", timeZone });
    await assert.rejects(new FakeTurnstile().acquire(one), error);
  }
  assert.throws(() => new FakeTurnstile({ startsAt: new Date("soon") }), /startsAt/);
});
