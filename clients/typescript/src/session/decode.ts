import { fromBinary, type DescMessage, type MessageShape } from "@bufbuild/protobuf";

/**
 * Decodes a message of a node. Returns `undefined` if it is malformed. Messages are handled outside
 * of any caller's promise, where an exception would end the process.
 */
export function decode<T extends DescMessage>(
  schema: T,
  bytes: Uint8Array,
): MessageShape<T> | undefined {
  try {
    return fromBinary(schema, bytes);
  } catch {
    return undefined;
  }
}
