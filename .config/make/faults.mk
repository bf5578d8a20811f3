##@ Faults and proofs

.PHONY: test-failover-long
test-failover-long: toolchain ## Kill owners, leading or not, and show how long nobody is served (RUNS=10 of each)
	@TURNSTILE_TEST_RUNS="$(or $(RUNS),10)" cargo test -q $(CARGO_FLAGS) --test cluster kills::owners -- --ignored --nocapture

.PHONY: test-chaos-long
test-chaos-long: toolchain ## Do things to clusters under load, one by one, and have what their callers saw judged (SEED=1 NEMESIS=KillOwner; RUNS=1 of each fault of healing)
	@TURNSTILE_TEST_SEED="$(or $(SEED),1)" TURNSTILE_TEST_NEMESIS="$(NEMESIS)" TURNSTILE_TEST_RUNS="$(RUNS)" \
		cargo test -q $(CARGO_FLAGS) --test cluster no_fault_breaks -- --ignored --nocapture --test-threads 1

.PHONY: test-fleet-long
test-fleet-long: toolchain ## Kill the majority of a fleet 20 times in three ways, and replace all its pods 200 times (RUNS=…)
	@TURNSTILE_TEST_RUNS="$(RUNS)" cargo test -q $(CARGO_FLAGS) --test cluster -- --ignored --nocapture --test-threads 1 \
		every_fleet_heals no_fleet_stays_down outlives_its_founder

.PHONY: test-days-long
test-days-long: toolchain ## Live through deploys and scalings: simulated days, then real fleets with default settings (DAYS=1000 FIRST=1 RUNS=5)
	@TURNSTILE_TEST_FIRST="$(FIRST)" TURNSTILE_TEST_DAYS="$(or $(DAYS),1000)" \
		$(TEST_OPTIMISED) --test engine sim::healing::days -- --nocapture
	@TURNSTILE_TEST_RUNS="$(RUNS)" cargo test -q $(CARGO_FLAGS) --test cluster -- --ignored --nocapture --test-threads 1 \
		no_ordinary_day new_pods_wait

.PHONY: test-soak-long
test-soak-long: $(KUBERNETES_BINARY) clients/python/.venv/installed kubernetes-programs ## Run four workers with embedded nodes for an hour, with rollouts and slow pods (RUNS=6 rounds of SECONDS=600)
	@export TURNSTILE_TEST_LONG=1 TURNSTILE_TEST_RUNS="$(RUNS)" TURNSTILE_TEST_SECONDS="$(SECONDS)" && \
		$(KUBERNETES_TESTS) -q -m "timed or not timed" soak

.PHONY: test-memory-long
test-memory-long: $(if $(TURNSTILE_BIN),,target/dist/turnstile) clients/python/.venv/installed ## Fill three nodes in cgroups of 128, 512 and 2,048 MiB with every kind of load, for half an hour (needs root)
	@export TURNSTILE_BIN="$(abspath $(or $(TURNSTILE_BIN),target/dist/turnstile))" && \
		$(PLATFORM_TESTS) -q -m long -o faulthandler_timeout=1800 test_memory.py

.PHONY: test-budgets-long
test-budgets-long: $(BINARY) sdks ## Follow the budgets of emulated platforms through a failover, and with real SDKs, for ten minutes
	@TURNSTILE_TEST_SEEDS=5000 $(TEST_OPTIMISED) --test engine never_worse
	@$(PLATFORM_TESTS) -q test_reported_budgets.py
	@$(PLATFORM_TESTS) -q -m long test_budgets.py
	@export TURNSTILE_TEST_LONG=1 && cd tests/platforms/sdks && $(PYTEST) -q test_following.py

.PHONY: test-margins-long
test-margins-long: test-program clients/python/.venv/installed typescript-client tests/platforms/sdks/node_modules/installed ## Measure what guards cover, and what they and headroom cost, for ten minutes
	@$(TEST_OPTIMISED) --test engine -- --nocapture --test-threads 1 sim::backlog:: sim::workers::slow_answers equal_guards_cost
	@TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" node tests/platforms/sdks/js/octokit_margins.js
	@cargo test -q $(CARGO_FLAGS) --test surfaces -- --ignored --nocapture --test-threads 3 node::margins:: node::delays::
	@$(PLATFORM_TESTS) -q -m timed test_urgent_waits.py

.PHONY: test-late-workers-long
test-late-workers-long: test-program clients/python/.venv/installed typescript-client ## Measure what workers cost that stall, die or never poll, in three languages, for fifteen minutes
	@export TURNSTILE_TEST_LONG=1 && $(PLATFORM_TESTS) -q -m timed test_late_workers.py
	@TURNSTILE_TEST_LONG=1 cargo test -q $(CARGO_FLAGS) --test surfaces -- --nocapture rust_unpolled::timed::

.PHONY: test-order-long
test-order-long: test-program clients/python/.venv/installed typescript-client ## Measure priority and order at a platform, with backlogs, failovers and 32 pods, for ten minutes
	@export TURNSTILE_TEST_LONG=1 && $(PLATFORM_TESTS) -q -m timed test_order.py

.PHONY: test-model-long
test-model-long: toolchain ## Explore every order of events in a small cluster, and show how each rule left out breaks it
	@$(TEST_OPTIMISED) --test models -- --include-ignored --nocapture --test-threads 1

.PHONY: test-sim-long
test-sim-long: toolchain ## Run the simulator: many seeds, or one again (SEEDS=10000 FIRST=1, SEED=7 SIZE=all,12,3,1,0)
	@TURNSTILE_TEST_SEED="$(SEED)" TURNSTILE_TEST_SIZE="$(SIZE)" TURNSTILE_TEST_FIRST="$(FIRST)" \
		TURNSTILE_TEST_SEEDS="$(or $(SEEDS),10000)" \
		$(TEST_OPTIMISED) --test engine no_seed_breaks_a_promise -- --nocapture

.PHONY: test-limits-long
test-limits-long: toolchain ## Try limits, queues and the ledger against naive oracles (CASES=1000000 of each)
	@PROPTEST_CASES="$(or $(CASES),1000000)" $(TEST_OPTIMISED) --test engine limits::

.PHONY: test-progress-long
test-progress-long: toolchain ## Compare the engine with its specification, also after neutral changes (SEEDS=100000 FIRST=1)
	@TURNSTILE_TEST_FIRST="$(FIRST)" TURNSTILE_TEST_SEEDS="$(or $(SEEDS),100000)" \
		$(TEST_OPTIMISED) --test engine limits::progress -- --nocapture --test-threads 1

# libFuzzer counts in all crates which branches an input takes.
FUZZ_FLAGS := --cfg fuzzing -Ccodegen-units=1 -Cpasses=sancov-module $(addprefix -Cllvm-args=-sanitizer-coverage-,level=4 inline-8bit-counters pc-table trace-compares)
FUZZ_BUILD := $(abspath target/fuzz)

.PHONY: test-fuzz-long
test-fuzz-long: toolchain ## Send odd input to the parsers of all ports, typed values, tickets, permits, imports and routes (SECONDS=600 of each, TARGETS="http tickets")
	@[ -e tests/surfaces/fuzz/Cargo.lock ] || cp Cargo.lock tests/surfaces/fuzz
	cd tests/surfaces/fuzz && RUSTFLAGS="$(FUZZ_FLAGS)" CARGO_TARGET_DIR="$(FUZZ_BUILD)" cargo build --bins --target "$$(rustc -vV | sed -n 's/host: //p')"
	@for target in $(or $(TARGETS),$(notdir $(wildcard tests/surfaces/fuzz/corpus/*))); do \
		mkdir -p "$(FUZZ_BUILD)/corpus/$$target" && \
		"$(FUZZ_BUILD)"/*/debug/$$target -max_total_time=$(or $(SECONDS),600) -artifact_prefix="$(FUZZ_BUILD)/$$target-" \
			"$(FUZZ_BUILD)/corpus/$$target" tests/surfaces/fuzz/corpus/$$target || exit 1; \
	done

# The cases spend their time in these crates.
BATCHING_FLAGS := $(foreach crate,turnstile-server serde_json hmac-sha256,--config profile.dev.package.$(crate).opt-level=1)

.PHONY: test-batching-long
test-batching-long: toolchain ## Merge and split bodies that are almost valid (CASES=10000000)
	@PROPTEST_CASES="$(or $(CASES),10000000)" cargo test -q --locked --package turnstile-server \
		$(BATCHING_FLAGS) --lib gateway::batch::fuzz

.PHONY: test-mutants-long
test-mutants-long: toolchain ## Plant bugs, one after the other, and see whether the simulator and chaos find each
	@$(TEST_OPTIMISED) --features planted-faults --test engine every_planted_fault_is_found -- --nocapture
	@$(TEST_OPTIMISED) --features planted-faults --test engine every_planted_fault_of_budgets -- --nocapture
	@$(TEST_OPTIMISED) --features planted-faults --test engine every_planted_fault_of_guards -- --nocapture
	@$(TEST_OPTIMISED) --features planted-faults --test engine every_planted_fault_of_stated_limits -- --nocapture
	@cargo test -q --locked --package turnstile-engine --features serde,planted-faults --lib planted_faults_are_found -- --ignored --nocapture
	@TURNSTILE_BIN= cargo test -q $(CARGO_FLAGS),planted-faults --test cluster planted_faults_are_found -- --ignored --nocapture

.PHONY: test-instructions
# With several codegen units, renaming a module changes what is inlined, and the counts by a sixth.
test-instructions: toolchain ## Count the instructions of a decision and of the codec, and fail above a bound (needs valgrind)
	@$(TEST_OPTIMISED) --config profile.dev.package.turnstile-engine.codegen-units=1 --test instructions
