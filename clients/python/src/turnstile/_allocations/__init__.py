"""The parts of :mod:`turnstile.allocation`."""
