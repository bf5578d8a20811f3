"""The sessions with the nodes of a cluster, each with a thread of its own."""
