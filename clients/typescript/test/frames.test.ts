import assert from "node:assert/strict";
import { test } from "node:test";

import { frame, FrameReader } from "../src/grpc/frames.js";

test("messages are read from chunks of any size", () => {
  const messages = [0, 1, 5, 300].map((length) => Buffer.alloc(length, length % 256));
  const bytes = Buffer.concat(messages.map(frame));
  for (const size of [1, 2, 5, 6, 7, 100, bytes.length]) {
    const reader = new FrameReader();
    const found: Buffer[] = [];
    for (let at = 0; at < bytes.length; at += size) {
      found.push(...reader.read(bytes.subarray(at, at + size)));
    }
    assert.deepEqual(found, messages);
  }
});
