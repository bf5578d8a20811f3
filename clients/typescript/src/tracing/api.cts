/** CommonJS, because only its `require` resolves packages from this file in both module systems. */
function loadApi(ofBundle?: NodeJS.Require): unknown {
  try {
    // eslint-disable-next-line @typescript-eslint/no-require-imports -- It runs only on demand.
    return require("@opentelemetry/api");
  } catch {
    // It is not installed, or a bundle has left it out.
  }
  try {
    return ofBundle?.("@opentelemetry/api");
  } catch {
    return undefined;
  }
}

export = { loadApi };
