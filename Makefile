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

# Lists the targets whose names match a pattern.
list_targets = awk -F ':.*\#\# ' '/^\#\#@ / { group = gap substr($$0, 5) "\n" } \
	/^[a-z-]+:.*\#\# / && $$1 ~ /^($(1))$$/ { printf "%s  make %-23s %s\n", group, $$1, $$2; group = ""; gap = "\n" }' $(MAKEFILE_LIST)

.PHONY: help
help:
	@$(call list_targets,$(subst $() ,|,$(MAIN_TARGETS)))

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
demo: toolchain ## Run the demo against a platform that counts (DEMO_FLAGS="--seconds 60"; DEMO_FLAGS="--kill majority" shows healing; DEMO_FLAGS=--ui the page)
	@program="$$(deploy/program.sh $(BUILD_BINARY))" && "$$program" demo $(DEMO_FLAGS)

.PHONY: picture
picture: toolchain ## Run the demo and draw its result for the README
	@[ -x target/picture/bin/python ] || { python3 -m venv target/picture && target/picture/bin/pip install -q --disable-pip-version-check rich==14.1.0; }
	@program="$$(deploy/program.sh $(BUILD_BINARY))" && CLICOLOR_FORCE=1 "$$program" demo $(DEMO_FLAGS) > target/demo.txt
	@target/picture/bin/python deploy/picture.py < target/demo.txt > deploy/demo.svg

.PHONY: connectors-worker
connectors-worker: $(BINARY) connectors-worker-build ## Run a service of four Temporal workers: urgent work behind a backlog, and a killed pod (needs micromamba, or TEMPORAL_CLI=path)
	@$(RUN_CONNECTORS_WORKER) long

##@ Tests

.PHONY: test
test: toolchain ## Test every guarantee: the engine, the simulator, real clusters and the docs
	@.config/make/budget.sh "make test" 10 $(MAKE) --no-print-directory test-untimed

.PHONY: test-long
test-long: toolchain ## Run the long forms: all tests that .ci/run leaves out or shortens (FORMS="sim chaos"; needs an idle machine)
	@.config/make/budget.sh "make test-long" 600 $(MAKE) --no-print-directory long-forms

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

##@ Other

.PHONY: clean
clean: ## Remove what was built
	cargo clean

.PHONY: help-all
help-all: ## List all targets, also those for faults, proofs and benchmarks
	@$(call list_targets,.*)
