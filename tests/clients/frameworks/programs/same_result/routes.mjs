// What the programs of all SDKs share.

/** Redirects a path with `within` inside its origin, and one with `across` to the other origin. */
export function moving({ path, other }) {
  if (path.includes("within")) return { status: 307, headers: { location: "/here" } };
  if (path.includes("across")) return { status: 307, headers: { location: `${other}/there` } };
  return undefined;
}

const { fetch } = globalThis;

/** Sends the requests for a platform's URL to `mock`, where a recipe has no option for the URL. */
export function replaceUrl(platform, mock) {
  globalThis.fetch = (url, init) => fetch(String(url).replace(platform, mock), init);
}

/** The data of each call, or what a program can tell from its error. */
export function settled(calls, dataOf = (result) => result) {
  const failure = ({ name, status, response }) => ({ name, status: status ?? response?.status });
  return Promise.all(calls.map((call) => call.then(dataOf, failure)));
}
