// Loads the package twice, as bundles do, and starts a node with each copy.
async function start() {
  for (const file of Object.keys(require.cache)) Reflect.deleteProperty(require.cache, file);
  await require("@turnstile/client").Turnstile.embedded({ memory: true });
}

start()
  .then(start)
  .then(() => {
    setInterval(() => undefined, 1000);
    console.log("started");
  });
