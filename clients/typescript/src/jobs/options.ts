/** The options that all integrations have. */
import { parseRequest } from "../arguments/request.js";
import { show } from "../arguments/values.js";
import type { AnyConnection } from "../connection.js";
import { connectionIn } from "./naming.js";

type MaybeConnection = AnyConnection | null | undefined;

/** The result of the option `connectionOf`. */
export type StatedConnection = MaybeConnection | PromiseLike<MaybeConnection>;

/** Throws a TypeError if an option is set to something else than a function. */
export function checkFunction(name: string, value: unknown, example: string): void {
  if (value === undefined || typeof value === "function") return;
  throw new TypeError(`${name} is ${show(value)}: it must be a function, such as ${example}`);
}

/**
 * Returns the valid connection of a job, if it names one.
 *
 * @param stated Calls the option `connection`, if that is set.
 * @param data Where a connection is by default.
 * @throws TypeError or RangeError if the option has returned a connection that is not valid.
 */
export async function namedConnection(
  stated: (() => StatedConnection) | undefined,
  data: unknown,
): Promise<AnyConnection | undefined> {
  const connection = (stated === undefined ? connectionIn(data) : await stated()) ?? undefined;
  try {
    if (connection !== undefined) parseRequest(connection);
    return connection;
  } catch (error) {
    // The job's code may complete such an object, or never use it as a connection.
    if (stated === undefined) return undefined;
    (error as Error).message += " (in the result of connectionOf)";
    throw error;
  }
}
