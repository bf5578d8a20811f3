export { FakeTurnstile, type FakeGrant, type FakeOptions, type FakeWaiter } from "./fake.js";
export { installFake, type InstalledFake } from "./install.js";
