"""The margins that the short forms add to their limits.

A meter counts a call when it arrives. On a busy machine the caller and the emulator may both stall
between a grant and that arrival, which the default margins do not cover.
"""

GUARD_SECONDS = 5
DELIVERY_BOUND_SECONDS = 3

WIDE_MARGINS = {"guardSeconds": GUARD_SECONDS, "deliveryBoundSeconds": DELIVERY_BOUND_SECONDS}
"""As fields of a limit in JSON."""
