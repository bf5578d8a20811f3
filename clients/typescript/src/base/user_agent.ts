/** States this client's release to the nodes. A test compares it with that in package.json. */
export const USER_AGENT = "turnstile-typescript/0.6.0";
