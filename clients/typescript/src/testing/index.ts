export { FakeTurnstile, type FakeGrant, type FakeWaiter } from "./fake.js";
export { installFake, type InstalledFake } from "./install.js";
