"""Messages, and the network connections that carry them to one node."""
