# What the suites and the Makefile need beyond Rust. `make test` needs none of it.

# macOS has make 3.81, which ignores .SHELLFLAGS.
SHELL := /bin/bash -eu -o pipefail

# What does not depend on the checkout is kept here, each version in a folder of its own.
CACHE := $(shell .config/cache_folder.sh)
# The name of a target cannot have a space, which that of a home folder may.
CACHE := $(if $(word 2,$(CACHE)),target/cache,$(CACHE))

# Installs packages of conda-forge beside the target. A test whose tool is missing says that it was
# skipped. An environment cannot be moved, so the target marks a complete installation.
conda_install = @if command -v micromamba >/dev/null; then \
	micromamba create -qy -p $(abspath $(@D)) --override-channels -c conda-forge $(1) && touch $@; \
	else echo "make: micromamba is missing, so these cannot be installed: $(1)" >&2; fi
conda_folder = $(CACHE)/tools/$(subst =,-,$(subst $() ,_,$(1)))

# Gives the folder of the prerequisite a name without versions, in target/tools.
link = @mkdir -p target/tools && ln -sfn $(abspath $(1)) target/tools/$@

TEMPORAL := temporalio-cli=1.7.0
RABBITMQ := rabbitmq-server=4.2.5
# Without micromamba, tests take these from the PATH.
KUBERNETES := kubernetes-server=1.34.3 kubernetes-client=1.34.3 kubernetes-helm=4.2.0 etcd=3.4.16
# actionlint checks the steps' commands with shellcheck.
SHELL_LINTERS := actionlint=1.7.12 shellcheck=0.11.0

define conda_tool
.PHONY: $(1)
$(1): $(call conda_folder,$($(2)))/installed
	$$(call link,$$(<D))
$(call conda_folder,$($(2)))/installed:
	$$(call conda_install,$$($(2)))
endef
$(eval $(call conda_tool,temporal,TEMPORAL))
$(eval $(call conda_tool,rabbitmq,RABBITMQ))
$(eval $(call conda_tool,kubernetes,KUBERNETES))
$(eval $(call conda_tool,shell,SHELL_LINTERS))

# Finds the licences of crates, for the packages of a release. deploy/Dockerfile has the same version.
# The tool runs rarely, so it gets the shorter, unoptimised build.
NOTICES_CRATE := cargo-bundle-licenses@5.0.0
NOTICES_TOOL := $(CACHE)/tools/$(subst @,-,$(NOTICES_CRATE))/bin/cargo-bundle-licenses
$(NOTICES_TOOL):
	CARGO_PROFILE_DEV_DEBUG=false cargo install --debug --locked $(NOTICES_CRATE) --root $(dir $(@D))

.PHONY: target/dist/THIRD-PARTY-NOTICES.txt
target/dist/THIRD-PARTY-NOTICES.txt: $(NOTICES_TOOL)
	PATH="$(abspath $(<D)):$$PATH" deploy/packages/notices.py $@

# The binary of the long suites: optimised as for installing, and linked as that of a release.
.PHONY: target/release/turnstile
target/release/turnstile:
	deploy/packages/announce.sh image
	PROFILE=release deploy/packages/compile.sh

# The same code for tests that preload a library, which a static binary would ignore.
.PHONY: target/release/turnstile-dynamic
target/release/turnstile-dynamic:
	PROFILE=release LINK=dynamic deploy/packages/compile.sh
	cp target/release/turnstile $@

# The tuned binary of a release.
target/dist/turnstile: Cargo.toml Cargo.lock $(addprefix deploy/packages/,program.sh training.sh compile.sh static_glibc.c) $(shell find src -type f)
	deploy/packages/program.sh

# promtool comes from Debian's package, which is unpacked and not installed.
PROMETHEUS := $(CACHE)/tools/prometheus-debian-$(firstword $(subst /, ,$(shell cat /etc/debian_version 2>/dev/null)))
$(PROMETHEUS):
	@rm -rf $@.partial && mkdir -p $@.partial
	@cd $@.partial && { apt-get download -qq prometheus || { apt-get update -qq && apt-get download -qq prometheus; }; } && dpkg -x prometheus_*.deb .
	@mv $@.partial $@

.PHONY: prometheus
prometheus: $(PROMETHEUS)
	$(call link,$<)

# Succeeds if Python can create environments. Debian has that part in a package of its own.
HAS_VENV := { python3 -c 'import ensurepip' 2>/dev/null || \
	{ command -v python3 >/dev/null && [ "$$(id -u)" = 0 ] && apt-get update -qq && apt-get install -qqy python3-venv; }; }

# The environment of all tests and lints in Python, except for schemathesis and the minimal client.
# Most of its modules are never imported, so pip does not compile them.
clients/python/.venv/installed: clients/python/pyproject.toml tests/support/python/requirements.txt
	@$(HAS_VENV) || { echo "make: Python 3.11 or later is needed, with venv" >&2; exit 1; }
	@python3 -m venv clients/python/.venv
	@clients/python/.venv/bin/python -m pip install -q --disable-pip-version-check --upgrade 'pip>=25.1'
	@cd clients/python && .venv/bin/pip install -q --disable-pip-version-check --no-compile --editable . --group dev -r ../../tests/support/python/requirements.txt
	@touch $@

.PHONY: python
python: clients/python/.venv/installed

# Creates an environment of Python beside the target, with these arguments of `pip install`.
pip_install = python3 -m venv $(@D) && $(@D)/bin/pip install -q --disable-pip-version-check $(1) && touch $@

.PHONY: minimal-client
minimal-client: target/minimal-client/installed
target/minimal-client/installed: tests/clients/minimal_client/requirements.txt
	$(call pip_install,-r $<)

target/picture/installed:
	$(call pip_install,rich==15.0.0)

# Tries the HTTP surface by its description.
.PHONY: schemathesis
schemathesis: target/schemathesis/installed
target/schemathesis/installed: tests/surfaces/http/requirements.txt
	$(call pip_install,-r $<)

# The other limiters of `make bench`, which skips the rows of those that are missing.
THROTTLECRAB_VERSION := 0.4.40
.PHONY: peers
peers: target/peers/python/installed target/peers/throttlecrab/$(THROTTLECRAB_VERSION)
target/peers/python/installed: benches/peers/python/requirements.txt
	{ $(call pip_install,-r $<); } || echo "make: the packages of $< can't be installed" >&2
# Without protoc, the build would fail only after minutes.
target/peers/throttlecrab/$(THROTTLECRAB_VERSION):
	{ command -v protoc >/dev/null && \
		cargo install --locked --root $(@D) throttlecrab-server@$(@F) && touch $@; \
	} || echo "make: throttlecrab can't be installed; its build needs protoc" >&2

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

.PHONY: typescript
typescript: $(TYPESCRIPT_DIST)

.PHONY: typescript-tests
typescript-tests: $(TYPESCRIPT_DIST) $(TYPESCRIPT_TESTS) $(TYPESCRIPT_EXAMPLES)

CONNECTORS_WORKER := examples/connectors-worker

.PHONY: connectors-worker
connectors-worker: $(CONNECTORS_WORKER)/build/built

$(CONNECTORS_WORKER)/build/built: $(TYPESCRIPT_DIST) $(TYPESCRIPT_TESTS) $(CONNECTORS_WORKER)/node_modules/installed $(shell find $(addprefix $(CONNECTORS_WORKER)/,src scenario tsconfig.json))
	cd $(CONNECTORS_WORKER) && npm run --silent build
	@touch $@

# The clients of platforms, which know nothing of Turnstile.
.PHONY: sdks
sdks: python tests/platforms/sdks/node_modules/installed

.PHONY: frameworks
frameworks: tests/clients/frameworks/node_modules/installed

.PHONY: web-ui
web-ui: tests/surfaces/ui/node_modules/installed

# What the short suites and the lints need. CI installs it before they run side by side.
.PHONY: for-ci
for-ci: python typescript-tests $(NODE_PROJECTS:=/node_modules/installed) temporal prometheus kubernetes shell
