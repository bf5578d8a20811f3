# The tools that tests and lints need beyond Rust. `make test` needs none of them.

# What does not depend on the checkout is kept here, each version in a folder of its own.
CACHE := $(shell .config/make/cache_folder.sh)
# The name of a target cannot have a space, which that of a home folder may.
CACHE := $(if $(word 2,$(CACHE)),target/cache,$(CACHE))

# Installs packages of conda-forge beside the target. A test whose tool is missing says that it was
# skipped. An environment cannot be moved, so the target marks a complete installation.
conda_install = @if command -v micromamba >/dev/null; then \
	micromamba create -qy -p $(abspath $(@D)) --override-channels -c conda-forge $(1) && touch $@; \
	else echo "make: micromamba is missing, so these cannot be installed: $(1)" >&2; fi
conda_folder = $(CACHE)/tools/$(subst =,-,$(subst $() ,_,$(1)))

TEMPORAL_PACKAGES := temporalio-cli=1.7.0
TEMPORAL := $(call conda_folder,$(TEMPORAL_PACKAGES))/installed
TEMPORAL_CLI = $(abspath $(dir $(TEMPORAL))bin/temporal)
$(TEMPORAL):
	$(call conda_install,$(TEMPORAL_PACKAGES))

RABBITMQ_PACKAGES := rabbitmq-server=4.2.5
RABBITMQ := $(call conda_folder,$(RABBITMQ_PACKAGES))/installed
RABBITMQ_BIN = $(abspath $(dir $(RABBITMQ))bin)
$(RABBITMQ):
	$(call conda_install,$(RABBITMQ_PACKAGES))

# Without micromamba, tests take these from the PATH.
KUBERNETES_PACKAGES := kubernetes-server=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=4.2.0 etcd=3.4.16
KUBERNETES_TOOLS := $(call conda_folder,$(KUBERNETES_PACKAGES))
$(KUBERNETES_TOOLS)/installed:
	$(call conda_install,$(KUBERNETES_PACKAGES))

.PHONY: kubernetes-programs
kubernetes-programs: $(KUBERNETES_TOOLS)/installed

# actionlint checks the steps' commands with shellcheck.
WORKFLOW_PACKAGES := actionlint=1.7.12 shellcheck=0.11.0
WORKFLOW_TOOLS := $(call conda_folder,$(WORKFLOW_PACKAGES))
$(WORKFLOW_TOOLS)/installed:
	$(call conda_install,$(WORKFLOW_PACKAGES))

# Finds the licences of crates, for the packages of a release. deploy/Dockerfile has the same version.
# The tool runs rarely, so it gets the shorter, unoptimised build.
NOTICES_CRATE := cargo-bundle-licenses@5.0.0
NOTICES_TOOL := $(CACHE)/tools/$(subst @,-,$(NOTICES_CRATE))/bin/cargo-bundle-licenses
$(NOTICES_TOOL):
	CARGO_PROFILE_DEV_DEBUG=false cargo install --debug --locked $(NOTICES_CRATE) --root $(dir $(@D))

# promtool comes from Debian's package, which is unpacked and not installed.
PROMETHEUS := $(CACHE)/tools/prometheus-debian-$(firstword $(subst /, ,$(shell cat /etc/debian_version 2>/dev/null)))
$(PROMETHEUS):
	@rm -rf $@.partial && mkdir -p $@.partial
	@cd $@.partial && { apt-get download -qq prometheus || { apt-get update -qq && apt-get download -qq prometheus; }; } && dpkg -x prometheus_*.deb .
	@mv $@.partial $@

# Succeeds if Python can create environments. Debian has that part in a package of its own.
HAS_VENV := { python3 -c 'import ensurepip' 2>/dev/null || \
	{ command -v python3 >/dev/null && [ "$$(id -u)" = 0 ] && apt-get update -qq && apt-get install -qqy python3-venv; }; }

PYTHON_TOOLS := $(abspath clients/python/.venv/bin)

# The environment of all tests and lints in Python, except for schemathesis and the minimal client.
# Most of its modules are never imported, so pip does not compile them.
clients/python/.venv/installed: clients/python/pyproject.toml tests/support/python/requirements.txt
	@$(HAS_VENV) || { echo "make: Python 3.11 or later is needed, with venv" >&2; exit 1; }
	@python3 -m venv clients/python/.venv
	@clients/python/.venv/bin/python -m pip install -q --disable-pip-version-check --upgrade 'pip>=25.1'
	@cd clients/python && .venv/bin/pip install -q --disable-pip-version-check --no-compile --editable . --group dev -r ../../tests/support/python/requirements.txt
	@touch $@

# Tries the HTTP surface by its description.
SCHEMATHESIS := target/schemathesis
.PHONY: schemathesis
schemathesis:
	@if cmp -s tests/surfaces/http/requirements.txt $(SCHEMATHESIS)/installed; then :; \
	elif $(HAS_VENV); then \
		python3 -m venv $(SCHEMATHESIS); \
		$(SCHEMATHESIS)/bin/pip install -q --disable-pip-version-check -r tests/surfaces/http/requirements.txt; \
		cp tests/surfaces/http/requirements.txt $(SCHEMATHESIS)/installed; \
	else \
		echo "make: schemathesis needs Python 3.10 with venv; its test will be skipped" >&2; \
		[ "$${TURNSTILE_TEST_STRICT:-}" != 1 ]; \
	fi

# The packages work without their install scripts.
NPM_CI := npm ci --no-audit --no-fund --ignore-scripts

# Each installation and build is a file with its prerequisites, so it runs once for all targets, and
# no test writes what another one reads. Folders are prerequisites too, for files that are deleted.
TYPESCRIPT := clients/typescript
TYPESCRIPT_SOURCES := $(shell find $(TYPESCRIPT)/src) $(TYPESCRIPT)/tsconfig.json $(TYPESCRIPT)/node_modules/installed
TYPESCRIPT_DIST := $(TYPESCRIPT)/dist/package.json
TYPESCRIPT_TESTS := $(TYPESCRIPT)/build/built
TYPESCRIPT_EXAMPLES := $(TYPESCRIPT)/examples/build/built
NODE_PROJECTS := $(TYPESCRIPT) $(TYPESCRIPT)/examples examples/connectors-worker tests/clients/frameworks tests/platforms/sdks tests/surfaces/ui

# For .ci/cache.
.PHONY: node-projects
node-projects:
	@echo $(NODE_PROJECTS)

$(NODE_PROJECTS:=/node_modules/installed): %/node_modules/installed: %/package.json %/package-lock.json
	@node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' || { echo "make: Node 26 or later is needed, with npm; here is: $$(node --version || echo none)" >&2; exit 1; }
	cd $* && $(NPM_CI)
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

CONNECTORS_WORKER := examples/connectors-worker

.PHONY: connectors-worker-build
connectors-worker-build: $(CONNECTORS_WORKER)/build/built $(TEMPORAL)

$(CONNECTORS_WORKER)/build/built: $(TYPESCRIPT_DIST) $(TYPESCRIPT_TESTS) $(CONNECTORS_WORKER)/node_modules/installed $(shell find $(addprefix $(CONNECTORS_WORKER)/,src scenario tsconfig.json))
	cd $(CONNECTORS_WORKER) && npm run --silent build
	@touch $@

# The clients of platforms, which know nothing of Turnstile.
.PHONY: sdks
sdks: clients/python/.venv/installed tests/platforms/sdks/node_modules/installed

.PHONY: test-tools
test-tools: sdks typescript-tests-build $(NODE_PROJECTS:=/node_modules/installed) $(TEMPORAL) $(PROMETHEUS) kubernetes-programs
