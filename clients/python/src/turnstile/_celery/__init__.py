"""The parts of :mod:`turnstile.celery`."""
