/** Finds the connection that a job names. Temporal's workflows use it too, in their sandbox. */
import type { AnyConnection } from "../connection.js";

/** Returns `value` if it is a connection, or else the first of its fields that is one. */
export function connectionIn(value: unknown): AnyConnection | undefined {
  if (isConnection(value)) return value;
  return isFields(value) ? Object.values(value).find(isConnection) : undefined;
}

function isConnection(value: unknown): value is AnyConnection {
  if (!isFields(value)) return false;
  const { platform, connection, rateLimit, rateLimits } = value;
  const hasLimit = isFields(rateLimit) || Array.isArray(rateLimits);
  return typeof platform === "string" && typeof connection === "string" && hasLimit;
}

function isFields(value: unknown): value is Record<string, unknown> {
  const isObject = typeof value === "object" && value !== null;
  return isObject && !Array.isArray(value) && !ArrayBuffer.isView(value);
}
