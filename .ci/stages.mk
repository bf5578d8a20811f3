# The stages of .ci/run. Each begins when its prerequisites have ended.
#
# Tests often wait, for windows, leases and elections. So they run beside the compiler, which yields to
# them. They run one suite at a time: on a slow machine, two would stall each other's nodes.

SHELL := /bin/bash
STAGE = $(if $(filter $@,$(or $(ONLY),$@)),.ci/stage $@,true)
# A test that fails does not stop the others. .ci/run finds the failure in the stage's record.
TEST = -$(STAGE)
# The allocator of rustc takes huge pages, which spares page faults.
COMPILE := env MALLOC_CONF=thp:always,metadata_thp:always

# The lints and the former release are compiled in a copy of the build folder, so that they use its
# dependencies and do not wait for its lock.
SECOND := $(COMPILE) CARGO_TARGET_DIR=target/second
FORMER := $(shell sed -n 's/^RELEASES = .*"\(.*\)".*/\1/p' tests/upgrade/releases.py)

# The tests that bound real time run last, on an idle machine.
timed: kubernetes upgrade-rust lint-rust lint-others
	$(TEST) make --keep-going test-timed test-upgrade-timed

toolchain:
	$(STAGE) make toolchain

tools: toolchain
	$(STAGE) sh -c '.ci/packages && make test-tools sdks typescript-tests-build connectors-worker-build'

program: toolchain
	$(STAGE) $(COMPILE) sh -c 'make test-program && mkdir -p target/second && cp -au target/debug target/second'

build-tests: program
	$(STAGE) $(COMPILE) nice -n 10 make test-build

former: program
	$(STAGE) $(SECOND) nice -n 10 tests/upgrade/release.sh program $(FORMER)

# What can use only one core goes first, so that both are busy until the end.
small-builds: former
	$(TEST) $(SECOND) nice -n 10 make lint-smallest-builds

lint-rust: small-builds
	$(TEST) $(SECOND) nice -n 19 make lint-all-features lint-peers proto-check

lint-others: tools
	$(TEST) nice -n 15 make --keep-going lint-python-client lint-typescript-client \
		lint-scripts lint-page lint-workflows

# The suites that wait most come first, while the compiler has work for the rest of the machine.

platforms: program tools
	$(TEST) make --keep-going test-harness test-platforms test-holders

conformance: platforms
	$(TEST) make --keep-going --old-file=test-program test-conformance

deploy: conformance
	$(TEST) make deploy-check

example: deploy
	$(TEST) make --keep-going test-connectors-worker test-backlogs

page: example
	$(TEST) make test-page

sdks: page
	$(TEST) make test-sdks

packages: sdks
	$(TEST) make --old-file=test-program test-packages

typescript: packages
	$(TEST) make --old-file=lint-typescript-client test-clients-typescript

python: typescript
	$(TEST) make --old-file=lint-python-client test-clients-python

same-result: python
	$(TEST) make test-same-result

upgrade: same-result former
	$(TEST) make test-upgrade ONLY="not test_rust"

rust: upgrade build-tests
	$(TEST) make --old-file=proto-check --old-file=test-timed test

# An API server and fleets of four need more than the compiler leaves.
kubernetes: rust
	$(TEST) make test-kubernetes

# It only compiles.
upgrade-rust: build-tests tools
	$(TEST) nice -n 10 make test-upgrade ONLY=test_rust

.PHONY: $(shell sed -n 's/^\([a-z-]*\):.*/\1/p' $(MAKEFILE_LIST))
