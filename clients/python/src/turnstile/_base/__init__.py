"""Threads, clocks, logs and spellings, which know nothing of requests."""
