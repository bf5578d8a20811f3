# The one build of `make demo`, `make cluster` and the tests.

CARGO_FLAGS := --locked --workspace --features cli,local-async,tower,reqwest-middleware,openapi
# Only tests with an API server need the client of Kubernetes, which is slow to compile.
ifeq ($(WITH_KUBERNETES),1)
CARGO_FLAGS := $(CARGO_FLAGS),kubernetes
endif

# With huge pages, the allocator of rustc has fewer page faults.
COMPILE := $(if $(wildcard /sys/kernel/mm/transparent_hugepage),env MALLOC_CONF=thp:always)
CARGO := $(COMPILE) cargo

# --benches builds nothing without the feature `benchmarks`. But the flag gives the dependencies the
# features that they have in tests, so the tests compile none of them again.
BUILD_BINARY := $(CARGO) build $(CARGO_FLAGS) --bin turnstile --benches

TEST_OPTIMISED := $(CARGO) test -q $(CARGO_FLAGS),turnstile-engine/optimised --config .config/optimised_engine.toml

# Prerequisites of the targets that take another binary from TURNSTILE_BIN.
BINARY := $(if $(TURNSTILE_BIN),test-clients-binary,binary)
KUBERNETES_BINARY := $(if $(TURNSTILE_BIN),test-clients-binary,kubernetes-binary)
CLIENT_TESTS_BIN = $(abspath $(or $(TURNSTILE_BIN),target/debug/turnstile))

.PHONY: binary
binary: toolchain
	@$(BUILD_BINARY)

.PHONY: kubernetes-binary
kubernetes-binary: toolchain
	@$(BUILD_BINARY) --features kubernetes

# The tests of clients try the binary that is there, so they need no Rust.
.PHONY: test-clients-binary
test-clients-binary:
	@[ -x "$(CLIENT_TESTS_BIN)" ] || { echo "make: $(CLIENT_TESTS_BIN) is missing: make binary" >&2; exit 1; }

# The conformance cases and the tests of packages run these examples.
.PHONY: test-program
test-program: toolchain
	$(BUILD_BINARY) --example conformance --example late_worker --example tutorial

# Each example links a whole node, so only the long tests build them all.
.PHONY: test-build
test-build: toolchain
	$(CARGO) build $(CARGO_FLAGS) --tests $(addprefix --example ,client connectors_worker embedded first)

.PHONY: examples-build
examples-build: toolchain
	$(CARGO) build $(CARGO_FLAGS) --examples

.PHONY: simulator-build
simulator-build: toolchain
	$(TEST_OPTIMISED) --test engine --no-run

# Fails if the tests have another binary than the demo.
.PHONY: one-build-check
one-build-check: test-build
	@$(BUILD_BINARY) --message-format json | awk '/"fresh":false/ { print; built = 1 } END { exit built }' || \
		{ echo "make: the demo and the tests do not share the build of these crates" >&2; exit 1; }

# For scripts that use this build.
.PHONY: cargo-flags
cargo-flags:
	@echo $(CARGO_FLAGS)

.PHONY: toolchain
toolchain:
	@command -v cargo >/dev/null || { echo "make: cargo is not installed; get it from https://rustup.rs (Rust 1.100 or later)" >&2; exit 1; }
	@command -v cc >/dev/null || { echo "make: there is no C compiler; install one: apt-get install gcc libc6-dev" >&2; exit 1; }
