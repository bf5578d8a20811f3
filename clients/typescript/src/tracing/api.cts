/** CommonJS, because only its `require` resolves packages from this file in both module systems. */
function loadApi(): unknown {
  try {
    // eslint-disable-next-line @typescript-eslint/no-require-imports -- It runs only on demand.
    return require("@opentelemetry/api");
  } catch {
    return undefined;
  }
}

export = { loadApi };
