// Calls through an embedded node, which stays open unless the argument is "closes". With any
// argument, it then runs until a signal.
import { Turnstile } from "@turnstile/client";

process.on("exit", () => console.log("exit handler"));
const turnstile = await Turnstile.embedded();
const api = { platform: "crm", connection: "acme", rateLimit: { maxConcurrent: 1 } };
await turnstile.penalize(api, 0.01);
await turnstile.throttle(api, () => undefined);
if (process.argv[2] === "closes") await turnstile.close();
if (process.argv[2]) setInterval(() => undefined, 1000);
console.log(`called by ${process.pid}`);
