// Has no handler of its own, but the listener of the copy of signal-exit that its argument names.
const { Turnstile } = require("@turnstile/client");

const signalExit = require(process.argv[2]);
(signalExit.onExit ?? signalExit)(() => console.log("cleaned up"));
Turnstile.embedded({ memory: true }).then(() => {
  setInterval(() => undefined, 1000);
  console.log("started");
});
