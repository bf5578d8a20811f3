import assert from "node:assert/strict";
import { test } from "node:test";

import { ChurnMap, ChurnSet } from "../src/base/churn.js";

/** Enough removals for several copies. */
const STEPS = 10_000;

/** A prime, so that both strides visit every key. */
const KEYS = 101;

test("a map keeps its entries and their order through its copies", () => {
  const map = new ChurnMap<number, number>();
  const expected = new Map<number, number>();
  for (let step = 0; step < STEPS; step++) {
    const added = (step * 7) % KEYS;
    map.set(added, step);
    expected.set(added, step);
    const removed = (step * 13) % KEYS;
    assert.equal(map.delete(removed), expected.delete(removed));
    assert.equal(map.has(added), expected.has(added));
    assert.equal(map.get(added), expected.get(added));
    assert.equal([...map].join(), [...expected].join());
  }
  assert.deepEqual([...map.keys()], [...expected.keys()]);
  assert.deepEqual([...map.values()], [...expected.values()]);
  assert.equal(map.size, expected.size);
  map.clear();
  assert.equal(map.size, 0);
});

test("a set keeps its items and their order through its copies", () => {
  const set = new ChurnSet<number>();
  const expected = new Set<number>();
  for (let step = 0; step < STEPS; step++) {
    const added = (step * 7) % KEYS;
    set.add(added);
    expected.add(added);
    const removed = (step * 13) % KEYS;
    assert.equal(set.delete(removed), expected.delete(removed));
    assert.equal(set.has(added), expected.has(added));
    assert.equal([...set].join(), [...expected].join());
  }
  assert.equal(set.size, expected.size);
  set.clear();
  assert.equal(set.size, 0);
});
