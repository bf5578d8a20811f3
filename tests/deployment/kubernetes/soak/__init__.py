"""The life of four workers. docs/internals/testing.md describes the soak."""
