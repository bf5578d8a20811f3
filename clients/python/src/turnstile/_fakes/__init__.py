"""The parts of :mod:`turnstile.testing`."""
