/** The addresses of the views. They are in the fragment, so the node serves one document. */

/** @import { Key } from "./types.js" */

/** Returns the route in the address bar. */
export function currentRoute() {
  const [path = "", ...query] = location.hash.slice(1).split("?");
  return { path, parameters: new URLSearchParams(query.join("?")) };
}

/**
 * @param {string} path
 * @param {URLSearchParams} parameters
 */
export function linkTo(path, parameters) {
  return `#${path}${parameters.size > 0 ? "?" : ""}${parameters.toString()}`;
}

/**
 * @param {Key} key
 * @param {number} offset The number of waiting requests to skip.
 */
export function linkToConnection({ platform, connection }, offset = 0) {
  const parameters = new URLSearchParams({ platform, connection });
  if (offset > 0) parameters.set("offset", String(offset));
  return linkTo("/connection", parameters);
}
