# Everything a developer or user runs. `make` alone lists the main targets, and `make help-all` all of
# them, in the order and the groups (##@) of this file.

# macOS has make 3.81, which ignores .SHELLFLAGS.
SHELL := /bin/bash -eu -o pipefail
.DEFAULT_GOAL := help
export PATH := $(HOME)/.cargo/bin:$(PATH)

# One feature set for all tests, so that nothing is built twice.
CARGO_FLAGS := --locked --workspace --features cli,kubernetes,local-async,tower,reqwest-middleware,openapi
DEMO_FLAGS ?=

MAIN_TARGETS := cluster status logs kill restart stop demo test test-clients quick verify fix generate dist help-all

# Lists the targets whose names match a pattern.
list_targets = awk -F ':.*\#\# ' '/^\#\#@ / { group = gap substr($$0, 5) "\n" } \
	/^[a-z-]+:.*\#\# / && $$1 ~ /^($(1))$$/ { printf "%s  make %-23s %s\n", group, $$1, $$2; group = ""; gap = "\n" }' $(MAKEFILE_LIST)

.PHONY: help
help:
	@$(call list_targets,$(subst $() ,|,$(MAIN_TARGETS)))

##@ A cluster on this machine

.PHONY: cluster
cluster: toolchain ## Start a cluster of processes on this machine (NODES=3)
	@cargo build --locked --features cli --bin turnstile
	@deploy/cluster.sh start "$(or $(NODES),3)"

.PHONY: status
status: ## Show how the nodes of the cluster are
	@deploy/cluster.sh status

.PHONY: top
top: ## Watch the cluster and its busiest connections (TOP_FLAGS="--every 5s")
	@deploy/cluster.sh top $(TOP_FLAGS)

.PHONY: logs
logs: ## Follow the logs of all nodes, or of one (NODE=2; FOLLOW=no prints them and ends)
	@deploy/cluster.sh logs "$(or $(FOLLOW),yes)" "$(NODE)"

.PHONY: kill
kill: ## Kill a node of the cluster without a warning (NODE=2)
	@deploy/cluster.sh kill "$(NODE)"

.PHONY: restart
restart: ## Start a node again that was killed (NODE=2)
	@deploy/cluster.sh restart "$(NODE)"

.PHONY: pause
pause: ## Stop a node where it is, as a suspended machine would (NODE=2)
	@deploy/cluster.sh pause "$(NODE)"

.PHONY: resume
resume: ## Let a paused node go on (NODE=2)
	@deploy/cluster.sh resume "$(NODE)"

.PHONY: partition
partition: ## Cut nodes off from the others, both ways (NODES="1 2")
	@deploy/cluster.sh partition $(NODES)

.PHONY: heal
heal: ## End the partition
	@deploy/cluster.sh heal

.PHONY: add
add: ## Start one more node, which joins the cluster
	@deploy/cluster.sh add

.PHONY: drain
drain: ## Have a node leave the cluster in order (NODE=3)
	@deploy/cluster.sh drain "$(NODE)"

.PHONY: stop
stop: ## End the cluster
	@deploy/cluster.sh stop

##@ The demo

.PHONY: demo
demo: toolchain ## Run the demo against a platform that counts (DEMO_FLAGS="--seconds 60"; DEMO_FLAGS="--kill majority" shows healing; DEMO_FLAGS=--ui the page)
	@program="$$(deploy/program.sh)" && "$$program" demo $(DEMO_FLAGS)

.PHONY: picture
picture: toolchain ## Run the demo and draw its result for the README
	@[ -x target/picture/bin/python ] || { python3 -m venv target/picture && target/picture/bin/pip install -q --disable-pip-version-check rich==14.1.0; }
	@program="$$(deploy/program.sh)" && CLICOLOR_FORCE=1 "$$program" demo $(DEMO_FLAGS) > target/demo.txt
	@target/picture/bin/python deploy/picture.py < target/demo.txt > deploy/demo.svg

.PHONY: connectors-worker
connectors-worker: $(if $(TURNSTILE_BIN),,binary) connectors-worker-build ## Run a service of four Temporal workers: urgent work behind a backlog, and a killed pod (needs micromamba, or TEMPORAL_CLI=path)
	@$(RUN_CONNECTORS_WORKER) long

.PHONY: binary
binary: toolchain
	@cargo build --locked --features cli --bin turnstile

##@ Tests

.PHONY: test
test: proto-check test-untimed test-timed ## Run the tests in Rust: the engine, the simulator, real clusters and the docs

# nextest runs the tests of all programs side by side. It is not required.
HAS_NEXTEST := cargo nextest --version >/dev/null 2>&1

.PHONY: test-untimed
test-untimed: test-build schemathesis
	if $(HAS_NEXTEST); then cargo nextest run $(CARGO_FLAGS) && cargo test $(CARGO_FLAGS) --doc; \
	else cargo test $(CARGO_FLAGS) -- --skip timed::; fi

# The few tests that bound real time, one after the other.
.PHONY: test-timed
test-timed: test-build
	cargo test $(CARGO_FLAGS) --test cluster --test surfaces -- --test-threads 1 timed::

# The example is the adapter of the conformance cases. It also gives the dependencies the features
# that they have in tests.
.PHONY: test-program
test-program: toolchain
	cargo build $(CARGO_FLAGS) --bin turnstile --example conformance --example tutorial

.PHONY: test-build
test-build: toolchain
	cargo test $(CARGO_FLAGS) --no-run

PROTO_GENERATOR := cargo run --quiet --locked --manifest-path proto/generator/Cargo.toml --target-dir target/proto --

# The generator takes a minute to compile. It is not needed while its inputs and outputs are those of
# its last run.
PROTO_SUMS := proto/generator/last_run.sha256
SUM_PROTO := export LC_ALL=C; $$(command -v sha256sum || echo shasum -a 256) \
	proto/turnstile/v1/*.proto proto/generator/{Cargo.*,src/*} src/core/wire/v1/*

.PHONY: proto-check
proto-check: toolchain
	@cmp -s $(PROTO_SUMS) <($(SUM_PROTO)) || $(PROTO_GENERATOR) --check

# Succeeds if Python can create environments. Debian has that part in a package of its own.
HAS_VENV := { python3 -c 'import ensurepip' 2>/dev/null || \
	{ command -v python3 >/dev/null && [ "$$(id -u)" = 0 ] && apt-get update -qq && apt-get install -qqy python3-venv; }; }

# Tries the HTTP surface by its description. `make test` installs nothing else, and needs no Python.
SCHEMATHESIS := target/schemathesis
.PHONY: schemathesis
schemathesis:
	@if cmp -s tests/http/requirements.txt $(SCHEMATHESIS)/installed; then :; \
	elif $(HAS_VENV); then \
		python3 -m venv $(SCHEMATHESIS); \
		$(SCHEMATHESIS)/bin/pip install -q --disable-pip-version-check -r tests/http/requirements.txt; \
		cp tests/http/requirements.txt $(SCHEMATHESIS)/installed; \
	else \
		echo "make: schemathesis needs Python 3.10 with venv; its test will be skipped" >&2; \
		[ "$${TURNSTILE_TEST_STRICT:-}" != 1 ]; \
	fi

# A binary that was built before: the tests of clients try what is there.
CLIENT_TESTS_BIN = $(abspath $(or $(TURNSTILE_BIN),target/debug/turnstile))

.PHONY: test-clients
test-clients: test-clients-python test-clients-typescript test-same-result test-conformance test-connectors-worker test-backlogs lint-scripts test-harness test-sdks test-platforms test-holders test-packages lint-page test-page ## Test the clients in other languages with a binary that is built (TURNSTILE_BIN=target/debug/turnstile)

.PHONY: test-clients-binary
test-clients-binary:
	@[ -x "$(CLIENT_TESTS_BIN)" ] || { echo "make: $(CLIENT_TESTS_BIN) is missing: cargo build --locked --features cli" >&2; exit 1; }

# Temporal's dev server comes from conda-forge. Tests that find no program at TEMPORAL_CLI say that
# they were skipped.
TEMPORAL := target/temporal/bin/temporal
TEMPORAL_CLI = $(abspath $(TEMPORAL))
$(TEMPORAL):
	@if command -v micromamba >/dev/null; then \
		micromamba create -qy -p $(abspath target/temporal) --override-channels -c conda-forge temporalio-cli=1.7.0; \
	else echo "make: Temporal's dev server needs micromamba; tests that need it will be skipped" >&2; fi

# RabbitMQ comes from conda-forge, too. Only the long form needs it.
RABBITMQ := target/rabbitmq/bin/rabbitmq-server
RABBITMQ_BIN = $(abspath $(dir $(RABBITMQ)))
$(RABBITMQ):
	@if command -v micromamba >/dev/null; then \
		micromamba create -qy -p $(abspath target/rabbitmq) --override-channels -c conda-forge rabbitmq-server=4.2.5; \
	else echo "make: RabbitMQ needs micromamba; tests that need it will be skipped" >&2; fi

.PHONY: test-celery-rabbitmq
test-celery-rabbitmq: test-clients-binary clients/python/.venv/installed $(RABBITMQ) ## Test deferred Celery tasks with RabbitMQ on loopback (needs micromamba)
	cd clients/python && TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" RABBITMQ_BIN="$(RABBITMQ_BIN)" .venv/bin/pytest -n0 -m long tests/test_celery_rabbitmq.py

.PHONY: lint-python-client
lint-python-client: clients/python/.venv/installed
	cd clients/python && .venv/bin/ruff format --check && .venv/bin/ruff check && .venv/bin/mypy

.PHONY: test-clients-python
test-clients-python: test-clients-binary clients/python/.venv/installed lint-python-client $(TEMPORAL) $(if $(TURNSTILE_TEST_LONG),$(RABBITMQ)) ## Format, lints, types and tests of the Python client (TURNSTILE_TEST_LONG=1)
	cd clients/python && TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)" RABBITMQ_BIN="$(RABBITMQ_BIN)" .venv/bin/pytest $(if $(TURNSTILE_TEST_LONG),-n0)

# The packages work without their install scripts.
NPM_CI := npm ci --no-audit --no-fund --ignore-scripts

# Each installation and build is a file with its prerequisites, so it runs once for all targets, and
# no test writes what another one reads. Folders are prerequisites too, for files that are deleted.
TYPESCRIPT := clients/typescript
TYPESCRIPT_SOURCES := $(shell find $(TYPESCRIPT)/src) $(TYPESCRIPT)/tsconfig.json $(TYPESCRIPT)/node_modules/installed
TYPESCRIPT_DIST := $(TYPESCRIPT)/dist/package.json
TYPESCRIPT_TESTS := $(TYPESCRIPT)/build/built
TYPESCRIPT_EXAMPLES := $(TYPESCRIPT)/examples/build/built
NODE_PROJECTS := $(TYPESCRIPT) $(TYPESCRIPT)/examples examples/connectors-worker tests/ui

# npm shows errors only: the tests use OpenAI's client, which asks for Node 22 but runs on Node 20.
$(NODE_PROJECTS:=/node_modules/installed): %/node_modules/installed: %/package.json %/package-lock.json
	@node -e 'process.exit(parseInt(process.versions.node) < 20 ? 1 : 0)' || { echo "make: Node 20 or later is needed, with npm; here is: $$(node --version || echo none)" >&2; exit 1; }
	cd $* && $(NPM_CI) --loglevel=error
	@touch $@

$(TYPESCRIPT_DIST): $(TYPESCRIPT_SOURCES) $(TYPESCRIPT)/tsconfig.build.json $(TYPESCRIPT)/tsconfig.module.json
	cd $(TYPESCRIPT) && npm run --silent build

# This build also checks the package's types, and has the launcher of nodes for all tests in Node.
$(TYPESCRIPT_TESTS): $(TYPESCRIPT_SOURCES) $(shell find $(TYPESCRIPT)/test)
	cd $(TYPESCRIPT) && npm run --silent build:tests
	@touch $@

$(TYPESCRIPT_EXAMPLES): $(TYPESCRIPT_DIST) $(TYPESCRIPT)/examples/node_modules/installed $(wildcard $(TYPESCRIPT)/examples/*.ts) $(TYPESCRIPT)/examples/tsconfig.json
	cd $(TYPESCRIPT)/examples && npm run --silent build
	@touch $@

.PHONY: typescript-client
typescript-client: $(TYPESCRIPT_DIST)

.PHONY: typescript-tests-build
typescript-tests-build: $(TYPESCRIPT_DIST) $(TYPESCRIPT_TESTS) $(TYPESCRIPT_EXAMPLES)

.PHONY: lint-typescript-client
lint-typescript-client: $(TYPESCRIPT_DIST) $(TYPESCRIPT)/examples/node_modules/installed
	cd $(TYPESCRIPT) && npm run lint

.PHONY: test-clients-typescript
test-clients-typescript: test-clients-binary lint-typescript-client typescript-tests-build $(TEMPORAL) ## Install, lint, build and test the TypeScript client (needs Node 20 or later)
	cd $(TYPESCRIPT) && TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)" npm test

SAME_RESULT = TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)"

.PHONY: same-result-build
same-result-build: $(TYPESCRIPT_TESTS)

.PHONY: test-same-result
test-same-result: test-clients-binary clients/python/.venv/installed same-result-build $(TEMPORAL) ## Run realistic programs without Turnstile and with it, and compare their results
	$(SAME_RESULT) tests/same_result/run.sh clients/python/.venv clients/typescript

.PHONY: same-result
same-result: $(if $(TURNSTILE_BIN),,binary) $(TEMPORAL) ## The long form of these programs, on the oldest and the newest version of each framework (VERSIONS=oldest)
	$(SAME_RESULT) tests/same_result/versions.sh $(or $(VERSIONS),oldest newest)

CONFORMANCE = $(PYTHON_TOOLS)/python tests/conformance/run.py $(if $(ONLY),--only "$(ONLY)")
ADAPTERS := tests/conformance/adapters

.PHONY: test-conformance
test-conformance: $(addprefix test-conformance-,rust python typescript) test-minimal-client ## Check the three clients and the fakes against the session protocol (ONLY="a retry")

.PHONY: test-conformance-rust
test-conformance-rust: test-program test-clients-binary clients/python/.venv/installed
	$(CONFORMANCE) --node "$(CLIENT_TESTS_BIN)" target/debug/examples/conformance

.PHONY: test-conformance-python
test-conformance-python: test-clients-binary clients/python/.venv/installed
	$(CONFORMANCE) --node "$(CLIENT_TESTS_BIN)" $(PYTHON_TOOLS)/python $(ADAPTERS)/python_client.py
	$(CONFORMANCE) $(PYTHON_TOOLS)/python $(ADAPTERS)/python_client.py fake

.PHONY: test-conformance-typescript
test-conformance-typescript: test-clients-binary clients/python/.venv/installed typescript-client
	$(CONFORMANCE) --node "$(CLIENT_TESTS_BIN)" node $(ADAPTERS)/typescript_client.mjs clients/typescript/dist
	$(CONFORMANCE) node $(ADAPTERS)/typescript_client.mjs clients/typescript/dist fake

# An environment without the Python client, and messages that are generated as a user would do it.
MINIMAL := target/minimal-client
MINIMAL_PATH := $(abspath $(MINIMAL)/generated):$(abspath examples/minimal-client)
MINIMAL_PYTHON := env PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$(MINIMAL_PATH)" $(MINIMAL)/bin/python
MINIMAL_ADAPTER := $(ADAPTERS)/minimal_client.py

.PHONY: test-minimal-client
test-minimal-client: test-clients-binary clients/python/.venv/installed $(MINIMAL)/installed ## Check examples/minimal-client: its types, the required cases, and a failover between real nodes
	@mkdir -p $(MINIMAL)/generated
	$(MINIMAL_PYTHON) -m grpc_tools.protoc -I proto --python_out=$(MINIMAL)/generated --pyi_out=$(MINIMAL)/generated turnstile/v1/throttle.proto
	MYPYPATH="$(MINIMAL_PATH)" $(PYTHON_TOOLS)/mypy --strict --allow-any-generics --cache-dir $(MINIMAL)/mypy \
		--python-executable $(MINIMAL)/bin/python examples/minimal-client $(MINIMAL_ADAPTER)
	$(CONFORMANCE) $(MINIMAL_PYTHON) $(MINIMAL_ADAPTER)
	$(if $(ONLY),,TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" $(MINIMAL_PYTHON) -m pytest -q tests/minimal_client)

$(MINIMAL)/installed: tests/minimal_client/requirements.txt
	@python3 -m venv $(MINIMAL)
	@$(MINIMAL)/bin/pip install -q --disable-pip-version-check -r $<
	@touch $@

CONNECTORS_WORKER := examples/connectors-worker
RUN_CONNECTORS_WORKER = TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)" node $(CONNECTORS_WORKER)/build/scenario/main.js

.PHONY: test-connectors-worker
test-connectors-worker: test-clients-binary connectors-worker-build ## Run the short form of connectors-worker
	$(RUN_CONNECTORS_WORKER) short

.PHONY: connectors-worker-build
connectors-worker-build: $(CONNECTORS_WORKER)/build/built $(TEMPORAL)

$(CONNECTORS_WORKER)/build/built: $(TYPESCRIPT_DIST) $(TYPESCRIPT_TESTS) $(CONNECTORS_WORKER)/node_modules/installed $(shell find $(addprefix $(CONNECTORS_WORKER)/,src scenario tsconfig.json))
	cd $(CONNECTORS_WORKER) && npm run --silent build
	@touch $@

# The clients of platforms, which know nothing of Turnstile. npm shows errors only: a dependency of
# Octokit asks for Node 22, although Octokit supports Node 20.
.PHONY: sdks
sdks: clients/python/.venv/installed tests/sdks/node_modules/installed

tests/sdks/node_modules/installed: tests/sdks/package-lock.json
	cd tests/sdks && $(NPM_CI) --loglevel=error
	@touch $@

PYTEST = TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" $(PYTHON_TOOLS)/pytest
# Runs so many files side by side. The long forms measure, so they run one file at a time.
side_by_side = $(if $(TURNSTILE_TEST_LONG),,-n $(1) --dist loadfile)

.PHONY: test-harness
test-harness: clients/python/.venv/installed
	cd tests/python && $(PYTEST)

.PHONY: test-sdks
test-sdks: test-clients-binary sdks ## Test the gateway with the real clients of platforms (TURNSTILE_TEST_LONG=1)
	cd tests/sdks && $(PYTEST) $(call side_by_side,4)

PAGE_TOOLS := tests/ui/node_modules/.bin

.PHONY: lint-page
lint-page: tests/ui/node_modules/installed ## Check the formatting, types and lints of the page at /ui
	$(PAGE_TOOLS)/prettier --config clients/typescript/.prettierrc.json --check \
		'src/server/api/http/ui/*.{js,css,html}' '!**/uplot.*' 'tests/ui/**/*.js'
	$(PAGE_TOOLS)/tsc -p tests/ui
	$(PAGE_TOOLS)/eslint --config tests/ui/eslint.config.js src/server/api/http/ui tests/ui

.PHONY: test-page
test-page: test-clients-binary tests/ui/node_modules/installed $(TYPESCRIPT_TESTS) ## Test the page in Chromium, with real nodes (TURNSTILE_TEST_LONG=1 also measures its cost)
	TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" node $(TYPESCRIPT)/build/test/support/run.js tests/ui/*.test.js

.PHONY: screenshots
screenshots: test-clients-binary tests/ui/node_modules/installed $(TYPESCRIPT_TESTS) ## Take pictures of the page, wide and narrow, light and dark, in target/screenshots
	TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" node tests/ui/screenshots.js target/screenshots

PLATFORM_TESTS = cd tests/platforms && $(PYTEST)

.PHONY: test-platforms
test-platforms: test-clients-binary clients/python/.venv/installed ## Run the short form of platforms
	$(PLATFORM_TESTS) --ignore test_holders.py

.PHONY: test-holders
test-holders: test-clients-binary clients/python/.venv/installed ## Run the short form of holders
	$(PLATFORM_TESTS) test_holders.py

.PHONY: test-backlogs
test-backlogs: test-clients-binary clients/python/.venv/installed typescript-client $(TEMPORAL) ## Run the short form of backlogs (ONLY=celery)
	cd benches/backlogs && SLOWER=1 TEMPORAL_CLI="$(TEMPORAL_CLI)" $(PYTEST) -n 4 -k "$(ONLY)"

.PHONY: test-packages
test-packages: test-program test-clients-binary clients/python/.venv/installed $(TYPESCRIPT)/node_modules/installed ## Install the packages of a release, and from a git URL without compiling; run the first programs
	cd tests/packages && $(PYTEST) $(call side_by_side,2)

.PHONY: test-install
test-install: toolchain test-clients-binary clients/python/.venv/installed $(TYPESCRIPT)/node_modules/installed ## Install real packages, and from a git URL with cargo, pip, npm and pnpm; try an empty root (ONLY=pip)
	cd tests/packages && TURNSTILE_TEST_LONG=1 $(PYTEST) -k "$(ONLY)"

# The environment of the Python client has all that its former releases need, too.
PYTHON_TOOLS := $(abspath clients/python/.venv/bin)
UPGRADE_TESTS = cd tests/upgrade && TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" TEMPORAL_CLI="$(TEMPORAL_CLI)" $(PYTHON_TOOLS)/pytest -k "$(ONLY)"

.PHONY: test-upgrade
test-upgrade: toolchain test-clients-binary clients/python/.venv/installed typescript-client ## Test with former releases: their data, nodes, clients and names (ONLY=rolling)
	$(UPGRADE_TESTS) -n 4

.PHONY: test-upgrade-timed
test-upgrade-timed: test-clients-binary clients/python/.venv/installed ## Compare the JSON of the demo with that of former releases, on an idle machine
	$(UPGRADE_TESTS) -m timed

# The tests of former releases bound real time, so they run one after the other.
.PHONY: upgrades
upgrades: toolchain $(if $(TURNSTILE_BIN),,binary) clients/python/.venv/installed typescript-client $(TEMPORAL) ## The long form: build every release, and run all tests that their clients had (ONLY=758cafa)
	export TURNSTILE_TEST_LONG=1 && $(UPGRADE_TESTS) -m "timed or not timed"

# The environment of all tests and lints in Python, except for schemathesis and the minimal client.
# Most of its modules are never imported, so pip does not compile them.
clients/python/.venv/installed: clients/python/pyproject.toml tests/python/requirements.txt
	@$(HAS_VENV) || { echo "make: Python 3.10 or later is needed, with venv" >&2; exit 1; }
	@python3 -m venv clients/python/.venv
	@clients/python/.venv/bin/python -m pip install -q --disable-pip-version-check --upgrade 'pip>=25.1'
	@cd clients/python && .venv/bin/pip install -q --disable-pip-version-check --no-compile --editable . --group dev -r ../../tests/python/requirements.txt
	@touch $@

# promtool comes from Debian's package, which is unpacked and not installed. Kubernetes and Helm come
# from conda-forge, or else from the PATH. A test whose program is missing says that it was skipped.
DEPLOY_CHECK := $(abspath target/deploy-check)
KUBERNETES_PACKAGES := kubernetes-server=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=4.2.0 etcd=3.4.16
.PHONY: deploy-check
deploy-check: test-clients-binary clients/python/.venv/installed $(DEPLOY_CHECK)/installed kubernetes-programs ## Apply the overlays and charts to a real API server; check the image's steps and the alerts (ONLY=helm)
	cd tests/deploy && PATH="$(PYTHON_TOOLS):$(DEPLOY_CHECK)/usr/bin:$(DEPLOY_CHECK)/kubernetes/bin:$$PATH" \
		$(PYTEST) -k "$(ONLY)"

KUBERNETES_TESTS = cd tests/kubernetes && PATH="$(DEPLOY_CHECK)/kubernetes/bin:$$PATH" $(PYTEST) -k "$(ONLY)"

.PHONY: test-kubernetes
test-kubernetes: test-clients-binary clients/python/.venv/installed kubernetes-programs ## Run the short form of kubernetes (ONLY=checkpoint)
	$(KUBERNETES_TESTS) -n 5

$(DEPLOY_CHECK)/installed:
	@mkdir -p $(DEPLOY_CHECK)
	@cd $(DEPLOY_CHECK) && { apt-get download -qq prometheus || { apt-get update -qq && apt-get download -qq prometheus; }; } && dpkg -x prometheus_*.deb .
	@touch $@

.PHONY: kubernetes-programs
kubernetes-programs:
	@if grep -qsFx '$(KUBERNETES_PACKAGES)' $(DEPLOY_CHECK)/kubernetes/installed; then :; \
	elif command -v micromamba >/dev/null; then \
		micromamba create -qy -p $(DEPLOY_CHECK)/kubernetes --override-channels -c conda-forge $(KUBERNETES_PACKAGES); \
		echo '$(KUBERNETES_PACKAGES)' >$(DEPLOY_CHECK)/kubernetes/installed; \
	else echo "make: Kubernetes and Helm need micromamba; tests that find none on the PATH will be skipped" >&2; fi

# The tools of the tests that are installed only once.
.PHONY: test-tools
test-tools: tests/ui/node_modules/installed schemathesis $(TEMPORAL) $(MINIMAL)/installed $(DEPLOY_CHECK)/installed kubernetes-programs

##@ Faults and proofs

.PHONY: failover
failover: toolchain ## Kill owners, leading or not, and show how long nobody is served (RUNS=10 of each)
	@TURNSTILE_TEST_RUNS="$(or $(RUNS),10)" cargo test -q $(CARGO_FLAGS) --test cluster kills::owners -- --ignored --nocapture

.PHONY: time-bounds
time-bounds: toolchain schemathesis ## Run the tests of nodes one at a time, and enforce all their bounds on time (needs an idle machine)
	@cargo build -q $(CARGO_FLAGS) --examples
	TURNSTILE_TEST_TIMED=1 cargo test $(CARGO_FLAGS) --test cluster --test surfaces -- --test-threads 1

.PHONY: chaos
chaos: toolchain ## Do things to clusters under load, one by one, and have what their callers saw judged (SEED=1 NEMESIS=KillOwner; RUNS=1 of each fault of healing)
	@TURNSTILE_TEST_SEED="$(or $(SEED),1)" TURNSTILE_TEST_NEMESIS="$(NEMESIS)" TURNSTILE_TEST_RUNS="$(RUNS)" \
		cargo test -q $(CARGO_FLAGS) --test cluster no_fault_breaks -- --ignored --nocapture --test-threads 1

.PHONY: fleet
fleet: toolchain ## Kill the majority of a fleet 20 times in three ways, and replace all its pods 200 times (RUNS=…)
	@TURNSTILE_TEST_RUNS="$(RUNS)" cargo test -q $(CARGO_FLAGS) --test cluster -- --ignored --nocapture --test-threads 1 \
		every_fleet_heals no_fleet_stays_down

.PHONY: days
days: toolchain ## Live through deploys and scalings: simulated days, then real fleets with default settings (DAYS=1000 FIRST=1 RUNS=5)
	@TURNSTILE_TEST_FIRST="$(FIRST)" TURNSTILE_TEST_DAYS="$(or $(DAYS),1000)" \
		cargo test -q $(ENGINE_ONLY) --test engine sim::healing::days -- --nocapture
	@TURNSTILE_TEST_RUNS="$(RUNS)" cargo test -q $(CARGO_FLAGS) --test cluster no_ordinary_day -- --ignored --nocapture

# pytest exits with 5 if ONLY selects no test, which is an error only if it does so both times.
.PHONY: kubernetes
kubernetes: $(if $(TURNSTILE_BIN),,kubernetes-binary) clients/python/.venv/installed kubernetes-programs ## Measure deploys, deleted pods and outages with a real API server, on an idle machine (RUNS=10 ONLY=test_targets)
	@export TURNSTILE_TEST_LONG=1 TURNSTILE_TEST_RUNS="$(RUNS)"; alone=0 others=0; \
		($(KUBERNETES_TESTS) -q -m alone) || alone=$$?; \
		($(KUBERNETES_TESTS) -q -m "not alone" -n 4) || others=$$?; \
		[[ $$alone$$others =~ ^(00|05|50)$$ ]]

.PHONY: kubernetes-binary
kubernetes-binary: toolchain
	@cargo build --locked --features cli,kubernetes --bin turnstile

.PHONY: platforms
platforms: $(if $(TURNSTILE_BIN),,binary) clients/python/.venv/installed ## Run the statements of docs/platforms.md against emulators of 16 platforms, and kill nodes (needs libfaketime)
	@export TURNSTILE_TEST_LONG=1 && $(PLATFORM_TESTS) -q --ignore test_holders.py --ignore test_budgets.py

.PHONY: budgets
budgets: $(if $(TURNSTILE_BIN),,binary) sdks ## Follow the budgets of emulated platforms through a failover, and with real SDKs, for five minutes
	@$(PLATFORM_TESTS) -q -m long test_budgets.py
	@export TURNSTILE_TEST_LONG=1 && cd tests/sdks && $(PYTEST) -q test_following.py

.PHONY: holders
holders: $(if $(TURNSTILE_BIN),,binary) clients/python/.venv/installed ## Share 5 places among 8 workers, and kill workers and owners
	@export TURNSTILE_TEST_LONG=1 && $(PLATFORM_TESTS) -q test_holders.py

.PHONY: margins
margins: test-program typescript-client tests/sdks/node_modules/installed ## Measure what guards cover, and what they and headroom cost, for six minutes
	@cargo test -q $(CARGO_FLAGS) --test engine -- --nocapture --test-threads 1 sim::backlog:: sim::workers::slow_answers
	@TURNSTILE_BIN="$(CLIENT_TESTS_BIN)" node tests/sdks/js/octokit_margins.js
	@cargo test -q $(CARGO_FLAGS) --test surfaces -- --ignored --nocapture --test-threads 3 node::margins:: node::delays::

.PHONY: model
model: toolchain ## Explore every order of events in a small cluster, and show how each rule left out breaks it
	@cargo test -q $(ENGINE_ONLY) --test engine model:: -- --include-ignored --nocapture --test-threads 1

# The simulator needs the engine only, which is built in a minute.
ENGINE_ONLY := --locked --package turnstile-engine --features serde

.PHONY: sim
sim: toolchain ## Run the simulator: many seeds, or one again (SEEDS=10000 FIRST=1, SEED=7 SIZE=all,12,3,1,0)
	@TURNSTILE_TEST_SEED="$(SEED)" TURNSTILE_TEST_SIZE="$(SIZE)" TURNSTILE_TEST_FIRST="$(FIRST)" \
		TURNSTILE_TEST_SEEDS="$(or $(SEEDS),10000)" \
		cargo test -q $(ENGINE_ONLY) --test engine no_seed_breaks_a_promise -- --nocapture

.PHONY: limits
limits: toolchain ## Try limits, queues and the ledger against naive oracles (CASES=1000000 of each)
	@PROPTEST_CASES="$(or $(CASES),1000000)" cargo test -q $(ENGINE_ONLY) --test engine limits::

.PHONY: progress
progress: toolchain ## Compare the engine with its specification, also after neutral changes (SEEDS=100000 FIRST=1)
	@TURNSTILE_TEST_FIRST="$(FIRST)" TURNSTILE_TEST_SEEDS="$(or $(SEEDS),100000)" \
		cargo test -q $(ENGINE_ONLY) --test engine limits::progress -- --nocapture --test-threads 1

# libFuzzer counts in all crates which branches an input takes.
FUZZ_FLAGS := --cfg fuzzing -Ccodegen-units=1 -Cpasses=sancov-module $(addprefix -Cllvm-args=-sanitizer-coverage-,level=4 inline-8bit-counters pc-table trace-compares)
FUZZ_BUILD := $(abspath target/fuzz)

.PHONY: fuzz
fuzz: toolchain ## Send odd input to the parsers of all ports, typed values, tickets, permits, imports and routes (SECONDS=600 of each, TARGETS="http tickets")
	@[ -e tests/fuzz/Cargo.lock ] || cp Cargo.lock tests/fuzz
	cd tests/fuzz && RUSTFLAGS="$(FUZZ_FLAGS)" CARGO_TARGET_DIR="$(FUZZ_BUILD)" cargo build --bins --target "$$(rustc -vV | sed -n 's/host: //p')"
	@for target in $(or $(TARGETS),$(notdir $(wildcard tests/fuzz/corpus/*))); do \
		mkdir -p "$(FUZZ_BUILD)/corpus/$$target" && \
		"$(FUZZ_BUILD)"/*/debug/$$target -max_total_time=$(or $(SECONDS),600) -artifact_prefix="$(FUZZ_BUILD)/$$target-" \
			"$(FUZZ_BUILD)/corpus/$$target" tests/fuzz/corpus/$$target || exit 1; \
	done

.PHONY: batching
batching: toolchain ## Merge and split bodies that are almost valid (CASES=10000000)
	@PROPTEST_CASES="$(or $(CASES),10000000)" cargo test -q $(CARGO_FLAGS) --lib gateway::batch::fuzz

.PHONY: mutants
mutants: toolchain ## Plant bugs, one after the other, and see whether the simulator and chaos find each
	@cargo test -q $(ENGINE_ONLY) --features planted-faults --test engine every_planted_fault_is_found -- --nocapture
	@cargo test -q $(ENGINE_ONLY) --features planted-faults --test engine every_planted_fault_of_budgets -- --nocapture
	@cargo test -q $(ENGINE_ONLY) --features planted-faults --lib planted_faults_are_found -- --ignored --nocapture
	@cargo test -q $(CARGO_FLAGS),planted-faults --test cluster planted_faults_are_found -- --ignored --nocapture

.PHONY: conformance-mutants
conformance-mutants: toolchain clients/python/.venv/installed typescript-client ## Plant bugs in copies of the clients, and see whether a conformance case finds each (ONLY=rust)
	@$(PYTHON_TOOLS)/python tests/conformance/plant.py $(ONLY)

##@ Development

.PHONY: quick
quick: toolchain ## Check the formatting, and lint and test the engine, in two minutes
	cargo fmt --all --check
	cargo clippy --locked --package turnstile-engine -- -D warnings -D clippy::float_arithmetic
	cargo test --locked --package turnstile-engine --lib $(addprefix --config profile.dev.package.turnstile-engine.,opt-level=0 incremental=true)

.PHONY: verify
verify: lint test ## Check everything and change nothing

.PHONY: lint
lint: lint-all-features lint-peers lint-rustdoc lint-small-builds ## Check the formatting, lints, the small builds and the docs

.PHONY: lint-all-features
lint-all-features: toolchain
	cargo fmt --all --check
	cargo clippy $(CARGO_FLAGS) --all-targets -- -D warnings

# The comparison with other limiters is a workspace of its own.
.PHONY: lint-peers
lint-peers: toolchain
	@[ -e $(PEERS)/Cargo.lock ] || cp Cargo.lock $(PEERS)
	cargo fmt --check --manifest-path $(PEERS)/Cargo.toml
	cargo clippy --manifest-path $(PEERS)/Cargo.toml --target-dir $(PEERS_BUILD) -- -D warnings

# With an example, the docs reuse the dependencies that clippy has checked.
.PHONY: lint-rustdoc
lint-rustdoc: toolchain
	RUSTDOCFLAGS="-D warnings" cargo doc $(CARGO_FLAGS) --lib --example first --no-deps --document-private-items

# Cargo checks the dependencies again for each set of features. The short form has the smallest two.
.PHONY: lint-smallest-builds
lint-smallest-builds: toolchain
	cargo clippy --locked --lib --no-default-features -- -D warnings -D clippy::float_arithmetic
	cargo clippy --locked --lib --no-default-features --features client -- -D warnings

.PHONY: lint-small-builds
lint-small-builds: lint-smallest-builds
	cargo clippy --locked --lib -- -D warnings
	cargo clippy --locked --lib --no-default-features --features client,tls -- -D warnings
	cargo clippy --locked --lib --no-default-features --features server -- -D warnings

# Git lists the files, so that those of a new folder are checked, too. The clients and the page have
# settings of their own, and their tests lint them.
scripts = $$(git ls-files --cached --others --exclude-standard $(foreach kind,$(1),'*.$(kind)') ':!clients' ':!src/server/api/http/ui' ':!tests/ui')
JAVASCRIPT := $(call scripts,js mjs cjs ts mts cts)
NODE_TOOLS := clients/typescript/node_modules/.bin

.PHONY: lint-scripts
lint-scripts: clients/python/.venv/installed connectors-worker-build ## Check the formatting and lints of all Python, JavaScript and TypeScript outside the clients
	$(PYTHON_TOOLS)/ruff format --no-cache --config tests/ruff.toml --check $(call scripts,py)
	$(PYTHON_TOOLS)/ruff check --no-cache --config tests/ruff.toml $(call scripts,py)
	$(NODE_TOOLS)/prettier --config clients/typescript/.prettierrc.json --check $(JAVASCRIPT)
	$(NODE_TOOLS)/eslint --config clients/typescript/eslint.scripts.config.js $(JAVASCRIPT)

# actionlint comes from conda-forge. It checks the steps' commands with shellcheck.
WORKFLOW_TOOLS := $(abspath target/actionlint)
$(WORKFLOW_TOOLS)/bin/actionlint:
	@command -v micromamba >/dev/null || { echo "make: actionlint needs micromamba" >&2; exit 1; }
	@micromamba create -qy -p $(WORKFLOW_TOOLS) --override-channels -c conda-forge \
		actionlint=1.7.12 shellcheck=0.11.0

.PHONY: lint-workflows
lint-workflows: $(WORKFLOW_TOOLS)/bin/actionlint ## Check the GitHub workflows (needs micromamba)
	$< -shellcheck $(WORKFLOW_TOOLS)/bin/shellcheck .github/workflows/*.yml

.PHONY: fix
fix: toolchain ## Format, and apply what clippy can mend
	cargo clippy $(CARGO_FLAGS) --all-targets --fix --allow-dirty --allow-staged
	cargo fmt --all

.PHONY: generate
generate: proto refusal-tables ## Write all generated files: protobuf code, reference pages and example settings
	TURNSTILE_TEST_WRITE=1 cargo test $(CARGO_FLAGS) --lib --bins generated_

.PHONY: refusal-tables
refusal-tables:
	cp src/core/refusal/table.json clients/python/src/turnstile/adaptors/refusal_table.json
	printf '%s\n' '// `make generate` copies this table from src/core/refusal/table.json. Do not edit it.' \
		'import type { Table } from "./refusal.js";' '' "export const TABLE: Table = $$(cat src/core/refusal/table.json);" \
		>clients/typescript/src/adaptors/refusal_table.ts

.PHONY: proto
proto: toolchain ## Generate the Rust code of the protobuf definitions
	@$(PROTO_GENERATOR)
	@$(SUM_PROTO) >$(PROTO_SUMS)

.PHONY: deny
deny: toolchain ## Check licences and advisories of all dependencies (installs cargo-deny)
	@command -v cargo-deny >/dev/null || cargo install --locked cargo-deny
	cargo deny check

.PHONY: clean
clean: ## Remove what was built
	cargo clean

##@ Benchmarks

.PHONY: scale
scale: toolchain ## Measure a cluster at growing sizes (PART=scopes, holders, keys, locks, tracked, waiters, limits, clients, allocations, nodes, distance, clocks or idle)
	cargo bench $(CARGO_FLAGS),jemalloc --bench scale -- $(PART)

.PHONY: bench
bench: toolchain ## Measure decisions, acquires and grants per second
	cargo bench $(CARGO_FLAGS),jemalloc

backlogs_flag = $(if $($(1)),--$(2) "$($(1))")

.PHONY: backlogs
backlogs: $(if $(TURNSTILE_BIN),,target/dist/turnstile) clients/python/.venv/installed typescript-client $(TEMPORAL) ## Work off a backlog with each job system, with Turnstile and without (ONLY=bullmq,celery MODES=integration JOBS=20000; benches/backlogs/README.md has more)
	@TURNSTILE_BIN="$(abspath $(or $(TURNSTILE_BIN),target/dist/turnstile))" TEMPORAL_CLI="$(TEMPORAL_CLI)" \
		PYTHONPATH=tests/python:clients/python $(PYTHON_TOOLS)/python benches/backlogs/main.py \
		$(call backlogs_flag,ONLY,only) $(call backlogs_flag,MODES,modes) $(call backlogs_flag,JOBS,jobs) \
		$(call backlogs_flag,SLOTS,slots) $(call backlogs_flag,POOL,pool) $(call backlogs_flag,RETURN_QUEUE,return-queue)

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
bench-peers: toolchain $(if $(TURNSTILE_BIN),,target/dist/turnstile) $(PEERS_PYTHON)/installed $(THROTTLECRAB)/bin/throttlecrab-server ## Compare with Redis, nginx and other limiters, and draw target/peers.svg (ROUNDS=5 SECONDS=3 LOAD="256 callers" TURNSTILE_BIN=program BEFORE="one|two" BEFORE_PYTHON=folder)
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

##@ Releases

.PHONY: dist
dist: toolchain target/dist/turnstile ## Build the packages of a release for this platform, in target/packages
	@rm -rf target/packages
	@deploy/packages/build.sh target/dist/turnstile target/packages
	@ls -sh target/packages

IMAGE ?= turnstile:$(shell awk -F '"' '/^version = / { print $$2; exit }' Cargo.toml)
ENGINE ?= $(shell for engine in docker podman buildah; do $$engine info >/dev/null 2>&1 && echo $$engine && break; done)

.PHONY: image
image: ## Build the container image with Docker, Podman or Buildah (IMAGE=turnstile:VERSION ENGINE=podman)
	@engine="$(ENGINE)"; \
		[ -n "$$engine" ] || { echo "make: no container engine answers: start Docker, or install Podman or Buildah" >&2; exit 1; }; \
		"$$engine" build -f deploy/Dockerfile -t "$(IMAGE)" $(IMAGE_FLAGS) .

##@ Help

.PHONY: help-all
help-all: ## List all targets, also those for faults, proofs and benchmarks
	@$(call list_targets,.*)

.PHONY: toolchain
toolchain:
	@command -v cargo >/dev/null || { echo "make: cargo is not installed; get it from https://rustup.rs (Rust 1.95 or later)" >&2; exit 1; }
	@command -v cc >/dev/null || { [ "$$(id -u)" = 0 ] && apt-get update -qq && apt-get install -qqy gcc libc6-dev; } || \
		{ echo "make: there is no linker; install one: apt-get install gcc libc6-dev" >&2; exit 1; }
