import type { ConnectionWithLimit } from "@turnstile/client";

/** Returns the connection of a customer to the platform. Each customer has a limit of its own. */
export function crm(customer: string): ConnectionWithLimit {
  return {
    platform: "crm",
    connection: customer,
    // A busy pod starts its calls late, and they arrive late. Quick calls do not use these margins.
    rateLimit: { requestCount: 10, windowSeconds: 3, deliveryBoundSeconds: 3, guardSeconds: 3 },
  };
}
