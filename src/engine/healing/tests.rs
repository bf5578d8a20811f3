//! Tables of what a node knows, and what it decides.
