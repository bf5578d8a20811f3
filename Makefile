# `make` alone lists the targets, in the groups (##@) of this file.

# macOS has make 3.81, which ignores .SHELLFLAGS.
SHELL := /bin/bash -eu -o pipefail
.DEFAULT_GOAL := help
export PATH := $(HOME)/.cargo/bin:$(PATH)

# Installs or builds what a target needs beyond Rust.
NEED := $(MAKE) --silent --file .config/tools.mk
# The binary that TURNSTILE_BIN names, or else one that is as new as the sources.
PROGRAM = $(if $(TURNSTILE_BIN),$(abspath $(TURNSTILE_BIN)),$$PWD/$$(deploy/program.sh))

.PHONY: help
help:
	@awk -F ':.*## ' '/^##@ / { printf "%s%s\n", gap, substr($$0, 5); gap = "\n" } \
		/^[a-z-]+:.*## / { printf "  make %-18s %s\n", $$1, $$2 } \
		/^## / { printf "  %-23s %s\n", "", substr($$0, 4) }' Makefile

##@ Try it

.PHONY: demo
demo: ## Run the demo against a platform that counts (DEMO_FLAGS="--seconds 60")
## DEMO_FLAGS="--kill majority" shows healing, and DEMO_FLAGS=--ui the web UI
	@program="$(PROGRAM)" && "$$program" demo $(DEMO_FLAGS)

.PHONY: connectors-worker
connectors-worker: ## Run four Temporal workers: urgent work behind a backlog, and a killed pod
## It needs micromamba, or TEMPORAL_CLI=path
	@$(NEED) connectors-worker $(if $(TEMPORAL_CLI),,temporal)
	@program="$(PROGRAM)" && TURNSTILE_BIN="$$program" \
		TEMPORAL_CLI="$(or $(TEMPORAL_CLI),$(abspath target/tools/temporal/bin/temporal))" \
		node examples/connectors-worker/build/scenario/main.js long

##@ A cluster on this machine

.PHONY: cluster
cluster: ## Start a cluster of processes on this machine (NODES=3)
	@.config/cargo.sh binary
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

##@ Build

VERSION := $(shell awk -F '"' '/^version = / { print $$2; exit }' Cargo.toml)
IMAGE ?= turnstile:$(VERSION)
ENGINE ?= $(shell for engine in docker podman buildah; do $$engine info >/dev/null 2>&1 && echo $$engine && break; done)

.PHONY: image
image: ## Build the container image with Docker, Podman or Buildah (IMAGE=turnstile:VERSION ENGINE=podman)
	@engine="$(ENGINE)"; \
		[ -n "$$engine" ] || { echo "make: no container engine answers: start Docker, or install Podman or Buildah" >&2; exit 1; }; \
		deploy/packages/announce.sh image; \
		"$$engine" build -f deploy/Dockerfile -t "$(IMAGE)" $(IMAGE_FLAGS) .

NOTICES := target/dist/THIRD-PARTY-NOTICES.txt

.PHONY: dist
dist: ## Build the packages of a release, with the tuned binary, in target/packages
	@$(NEED) $(NOTICES) target/dist/turnstile
	@rm -rf target/packages
	@deploy/packages/build.sh target/dist/turnstile $(NOTICES) target/packages
	@ls -sh target/packages

.PHONY: clean
clean: ## Remove what was built
	cargo clean

##@ Develop

.PHONY: test
test: ## Test every guarantee: the engine, the simulator, real clusters and the docs
## SUITE="jobs clients" runs other suites, and LONG=1 their long forms, or all eight
## PART=soak and ONLY=text select tests; SEED=7 repeats a run; MINUTES=60 is a budget
	@.config/run_suites.sh $(SUITE)

.PHONY: lint
lint: ## Check the formatting, lints and types of all languages (PART=rust)
	@.config/run_suites.sh lint

.PHONY: fix
fix: ## Format the Rust code, and apply what clippy can fix
	.config/cargo.sh clippy --features benchmarks,kubernetes,turnstile-engine/optimised \
		--all-targets --fix --allow-dirty --allow-staged
	cargo fmt --all

.PHONY: generate
generate: ## Write all generated files: protobuf code, reference pages and example settings
	@.config/generate.sh

.PHONY: bench
bench: ## Measure speed, margins, failovers and backlogs on an idle machine (PART=peers)
	@.config/run_suites.sh bench

.PHONY: pictures
pictures: ## Draw the demo for the README, and take pictures of the web UI in target/screenshots
	@$(NEED) target/picture/installed typescript-tests web-ui
	@program="$(PROGRAM)" && CLICOLOR_FORCE=1 "$$program" demo $(DEMO_FLAGS) > target/demo.txt
	@target/picture/bin/python deploy/picture.py < target/demo.txt > deploy/demo.svg
	@TURNSTILE_BIN="$(PROGRAM)" node tests/surfaces/ui/screenshots.js target/screenshots
