import { replaceInstalled } from "../default.js";
import { FakeTurnstile } from "./fake.js";

/** A fake that the plain functions use. */
export interface InstalledFake extends Disposable {
  readonly fake: FakeTurnstile;
  /** Gives the plain functions their former client back. The end of a `using` block does, too. */
  readonly restore: () => void;
}

/** Makes the plain functions and `defaultTurnstile()` use a fake until `restore` is called. */
export function installFake(fake = new FakeTurnstile()): InstalledFake {
  const former = replaceInstalled(fake);
  let isRestored = false;
  const restore = () => {
    if (!isRestored) replaceInstalled(former);
    isRestored = true;
  };
  return { fake, restore, [Symbol.dispose]: restore };
}
