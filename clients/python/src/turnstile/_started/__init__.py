"""The processes of nodes that this package starts."""
