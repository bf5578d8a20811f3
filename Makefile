# The targets for users. Those for developers are in .config/make. `make` alone lists the main targets,
# and `make help-all` all of them, in the order and the groups (##@) of the files.

# macOS has make 3.81, which ignores .SHELLFLAGS.
SHELL := /bin/bash -eu -o pipefail
.DEFAULT_GOAL := help
export PATH := $(HOME)/.cargo/bin:$(PATH)

# A file may use the variables of those before it.
TOPICS := build tools rust_tests clients integrations smoke faults long lints generated benchmarks
include $(TOPICS:%=.config/make/%.mk)

DEMO_FLAGS ?=

MAIN_TARGETS := cluster status logs kill restart stop demo test test-long test-clients quick verify fix generate dist help-all

# Lists the targets whose names match a pattern, in a column of the given width.
list_targets = awk -F ':.*\#\# ' '/^\#\#@ / { group = gap substr($$0, 5) "\n" } \
	/^[a-z-]+:.*\#\# / && $$1 ~ /^($(1))$$/ { printf "%s  make %-$(2)s %s\n", group, $$1, $$2; group = ""; gap = "\n" }' $(MAKEFILE_LIST)

.PHONY: help
help:
	@$(call list_targets,$(subst $() ,|,$(MAIN_TARGETS)),23)

##@ A cluster on this machine

.PHONY: cluster
cluster: binary ## Start a cluster of processes on this machine (NODES=3)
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
demo: toolchain ## Run the demo against a platform that counts (DEMO_FLAGS="--seconds 60"; DEMO_FLAGS="--kill majority" shows healing; DEMO_FLAGS=--ui the web UI)
	@program="$$(deploy/program.sh $(BUILD_BINARY))" && "$$program" demo $(DEMO_FLAGS)

.PHONY: picture
picture: toolchain ## Run the demo and draw its result for the README (TURNSTILE_BIN=target/dist/turnstile)
	@[ -x target/picture/bin/python ] || { python3 -m venv target/picture && target/picture/bin/pip install -q --disable-pip-version-check rich==15.0.0; }
	@program="$(or $(TURNSTILE_BIN),$$(deploy/program.sh $(BUILD_BINARY)))" && CLICOLOR_FORCE=1 "$$program" demo $(DEMO_FLAGS) > target/demo.txt
	@target/picture/bin/python deploy/picture.py < target/demo.txt > deploy/demo.svg

.PHONY: connectors-worker
connectors-worker: $(BINARY) connectors-worker-build ## Run a service of four Temporal workers: urgent work behind a backlog, and a killed pod (needs micromamba, or TEMPORAL_CLI=path)
	@$(RUN_CONNECTORS_WORKER) long

##@ Tests

.PHONY: test
test: toolchain ## Test every guarantee: the engine, the simulator, real clusters and the docs
	@.config/make/budget.sh "make test" 10 $(MAKE) --no-print-directory test-untimed

.PHONY: test-long
test-long: toolchain ## Run all tests that .ci/run leaves out or shortens (FORMS="test-sim-long test-chaos-long"; needs an idle machine)
	@.config/make/budget.sh "make test-long" 660 $(MAKE) --no-print-directory run-long-tests

##@ Releases

NOTICES := target/dist/THIRD-PARTY-NOTICES.txt

.PHONY: notices
notices: toolchain $(NOTICES_TOOL) ## Write the third-party notices of the release binary, in target/dist
	@PATH="$(abspath $(dir $(NOTICES_TOOL))):$$PATH" deploy/packages/notices.py "$(NOTICES)"

.PHONY: dist
dist: toolchain notices target/dist/turnstile ## Build the packages of a release for this platform, in target/packages
	@rm -rf target/packages
	@deploy/packages/build.sh target/dist/turnstile "$(NOTICES)" target/packages
	@ls -sh target/packages

.PHONY: dist-sources
dist-sources: toolchain ## Collect the sources that must be published with the Linux packages, in target/sources
	@deploy/packages/sources.sh "$(NOTICES)" target/sources
	@ls -sh target/sources

.PHONY: release-check
release-check: toolchain known-tests $(if $(TURNSTILE_BIN),test-clients-binary,target/dist/turnstile) ## Run each part of test-long that has not passed yet against the binary of a release (FORMS=test-sim-long repeats one)
	@TURNSTILE_BIN="$(abspath $(or $(TURNSTILE_BIN),target/dist/turnstile))" TURNSTILE_TEST_STRICT=1 WITH_KUBERNETES=1 \
		$(call release_check,run)

.PHONY: release-table
release-table: ## Print the results of release-check, and run nothing
	@$(call release_check,table)

VERSION := $(shell awk -F '"' '/^version = / { print $$2; exit }' Cargo.toml)
IMAGE ?= turnstile:$(VERSION)
ENGINE ?= $(shell for engine in docker podman buildah; do $$engine info >/dev/null 2>&1 && echo $$engine && break; done)

.PHONY: image
image: ## Build the container image with Docker, Podman or Buildah (IMAGE=turnstile:VERSION ENGINE=podman)
	@engine="$(ENGINE)"; \
		[ -n "$$engine" ] || { echo "make: no container engine answers: start Docker, or install Podman or Buildah" >&2; exit 1; }; \
		"$$engine" build -f deploy/Dockerfile -t "$(IMAGE)" $(IMAGE_FLAGS) .

##@ Other

.PHONY: clean
clean: ## Remove what was built
	cargo clean

.PHONY: help-all
help-all: ## List all targets, also those for faults, proofs and benchmarks
	@$(call list_targets,.*,29)
	@echo
	@echo "test-X is the short test of X, and test-X-long its long test: larger sizes, more seeds,"
	@echo "other versions or bounds on time, on an idle machine. Some subjects have only one of them."
