/**
 * Names of former releases. Each still works, and warns once with its replacement.
 *
 * The properties are not enumerable, so they do not change comparisons, copies or logs. They are
 * optional, so a test can create these objects without them. Their type is `any`, because that is
 * the only optional type that strict code can read without a check.
 */
/* eslint-disable @typescript-eslint/no-explicit-any -- see above */
import { deprecate } from "node:util";

export interface PermitAliases {
  /** @deprecated Use `done`. */
  release(): void;
}

export const warnOfRelease = deprecate(() => undefined, "Permit.release is deprecated: use done");

export interface PermitOrderAliases {
  /** @deprecated Use `ownerGeneration`. */
  readonly tenure?: any;
  /** @deprecated Use `requeuedAt`. */
  readonly waitsSince?: any;
  /** @deprecated Use `grantNumber`. */
  readonly release?: any;
}

export interface ReconciledAliases {
  /** @deprecated Use `overage`. */
  readonly owed?: any;
}

/** Adds the former names to a `PermitOrder`, and returns it. */
export const withOrderAliases = aliasing<PermitOrderAliases>("PermitOrder", {
  tenure: "ownerGeneration",
  waitsSince: "requeuedAt",
  release: "grantNumber",
});

/** Adds the former names to a `Reconciled`, and returns it. */
export const withReconciledAliases = aliasing<ReconciledAliases>("Reconciled", { owed: "overage" });

function aliasing<Aliases>(
  type: string,
  replacements: Record<keyof Aliases, string>,
): <T extends object>(target: T) => T {
  const properties: PropertyDescriptorMap = {};
  for (const [former, current] of Object.entries<string>(replacements)) {
    const read = function (this: Record<string, unknown>) {
      return this[current];
    };
    properties[former] = {
      get: deprecate(read, `${type}.${former} is deprecated: use ${current}`),
    };
  }
  return (target) => Object.defineProperties(target, properties);
}
