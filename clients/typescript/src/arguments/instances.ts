/**
 * Guards the class instances in a snapshot, which the program may change while its call waits.
 * A copy would lack their private fields, so it replaces only an instance that has changed.
 */
import { EventEmitter } from "node:events";
import { isDeepStrictEqual } from "node:util";

import { isPlainData, snapshot } from "./snapshot.js";

/** Makes the result of `toJSON` a part of the comparison of two copies. */
const JSON_FORM = Symbol("JSON form");

type Fields = Record<PropertyKey, unknown>;

/** Returns a function that gives the instances in `copy` the values that they have now. */
export function saveInstances(copy: object): () => void {
  const saved: { holder: Fields; name: string; state: unknown }[] = [];
  const holders = new Set([copy as Fields]);
  for (const holder of holders) {
    for (const [name, value] of Object.entries(holder)) {
      if (isPlainData(value)) holders.add(value as Fields);
      else if (isInstance(value)) saved.push({ holder, name, state: stateOf(value) });
    }
  }
  return () => {
    for (const { holder, name, state } of saved.splice(0))
      if (!isDeepStrictEqual(stateOf(holder[name]), state)) holder[name] = state;
  };
}

/** Built-in types have other tags, and streams are emitters. */
function isInstance(value: unknown): value is object {
  if (Object.prototype.toString.call(value) !== "[object Object]") return false;
  return !(value instanceof EventEmitter) && !(Symbol.asyncIterator in (value as object));
}

function stateOf(instance: unknown): unknown {
  try {
    return deepCopy(instance, new Map());
  } catch {
    // The library reports a value that cannot be serialized.
    return instance;
  }
}

function deepCopy(value: unknown, copies: Map<object, unknown>): unknown {
  if (!isPlainData(value) && !isInstance(value)) return snapshot(value);
  if (copies.has(value)) return copies.get(value);
  const copy = (Array.isArray(value) ? value.slice() : { ...value }) as Fields;
  copies.set(value, copy);
  const { toJSON } = value as { toJSON?: unknown };
  if (typeof toJSON === "function") {
    // The fields of such an object, as of a database's record, may lead to the whole program.
    const form: unknown = toJSON.call(value, "");
    copy[JSON_FORM] = deepCopy(form === value ? { ...value } : form, copies);
    Object.defineProperty(copy, "toJSON", { value: () => copy[JSON_FORM], enumerable: false });
  } else {
    for (const name of Object.keys(copy)) copy[name] = deepCopy(copy[name], copies);
  }
  return Object.setPrototypeOf(copy, Object.getPrototypeOf(value) as object | null);
}
