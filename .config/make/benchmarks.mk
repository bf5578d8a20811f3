##@ Benchmarks

.PHONY: scale
scale: toolchain ## Measure a cluster at growing sizes (PART=scopes, holders, keys, locks, tracked, waiters, limits, clients, allocations, nodes, commits, distance, clocks or idle)
	cargo bench $(CARGO_FLAGS),benchmarks,jemalloc --bench scale -- $(PART)

.PHONY: bench
bench: toolchain ## Measure decisions, acquires and grants per second
	cargo bench $(CARGO_FLAGS),benchmarks,jemalloc

# The program of a release.
target/dist/turnstile: Cargo.toml Cargo.lock $(addprefix deploy/packages/,program.sh training.sh compile.sh static_glibc.c) $(shell find src -type f)
	@deploy/packages/program.sh

# The benchmark finds the other limiters on the PATH, and names the rows that it skips without them.
# benches/peers/src/options.rs describes its variables.
PEERS := benches/peers
PEERS_BUILD := $(abspath $(or $(CARGO_TARGET_DIR),target/peers))
PEERS_PYTHON := $(PEERS_BUILD)/python
THROTTLECRAB_VERSION := 0.4.40
THROTTLECRAB := $(PEERS_BUILD)/throttlecrab-$(THROTTLECRAB_VERSION)
.PHONY: bench-peers
bench-peers: toolchain $(if $(TURNSTILE_BIN),,target/dist/turnstile) $(PEERS_PYTHON)/installed $(THROTTLECRAB)/bin/throttlecrab-server ## Compare with Redis, nginx and other limiters, and draw target/peers.svg (ROUNDS=5 MAX_ROUNDS=30 SECONDS=3 LOAD="256 callers" TURNSTILE_BIN=program BEFORE="one|two" BEFORE_PYTHON=folder)
	@if command -v npm >/dev/null; then \
		(cd clients/typescript && npm ci --silent && npm run --silent build) && \
		npm install --silent --no-package-lock --prefix $(PEERS)/node; \
	fi
	@[ -e $(PEERS)/Cargo.lock ] || cp Cargo.lock $(PEERS)
	@cargo build --release --manifest-path $(PEERS)/Cargo.toml --target-dir $(PEERS_BUILD)
	@mkdir -p target
	@PATH="$(PEERS_PYTHON)/bin:$(THROTTLECRAB)/bin:$$PATH:/usr/sbin:$(abspath target/programs/usr/sbin)" \
		ROUNDS="$(or $(ROUNDS),5)" SECONDS="$(or $(SECONDS),3)" $(PEERS_BUILD)/release/turnstile-bench-peers \
		"$(abspath $(or $(TURNSTILE_BIN),target/dist/turnstile))" target/peers.svg

$(PEERS_PYTHON)/installed: $(PEERS)/python/requirements.txt
	@{ python3 -m venv $(PEERS_PYTHON) && \
		$(PEERS_PYTHON)/bin/pip install -q --disable-pip-version-check -r $< && touch $@; \
	} || echo "make: the packages of $< can't be installed" >&2

# Without protoc, the build would fail only after minutes.
$(THROTTLECRAB)/bin/throttlecrab-server: | toolchain
	@{ command -v protoc >/dev/null && \
		cargo install --locked --root $(THROTTLECRAB) throttlecrab-server@$(THROTTLECRAB_VERSION); \
	} || echo "make: throttlecrab can't be installed; its build needs protoc" >&2
