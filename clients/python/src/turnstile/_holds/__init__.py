"""The holds of concurrency limits, and the calls that wait inside other calls."""
