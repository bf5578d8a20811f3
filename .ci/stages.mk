# The stages of .ci/run. Each begins when its prerequisites have ended.
#
# Tests often wait, for windows, leases and elections. So they run beside the compiler, which yields to
# them. They run one suite at a time: on a slow machine, two would stall each other's nodes.

SHELL := /bin/bash
# After a failed lint or build, no further stage begins.
STAGE = $(if $(filter $@,$(or $(ONLY),$@)),.ci/stage $@,true)
# A test that fails does not stop the others. .ci/run finds the failure in the stage's record.
TEST = -$(STAGE)

# The suites take the binary that is there, and so do not wait for the lock of the build folder.
SUITE := env IS_BUILT=1 make test

PREVIOUS_RELEASE := $(shell sed -n 's/^PREVIOUS = .*"\(.*\)".*/\1/p' tests/compatibility/upgrade/releases.py)

# The tests that bound real time run last, on an idle machine.
timed: rust
	$(TEST) sh -c 'make test SUITE=chaos PART=timed; chaos=$$?; \
		make test SUITE=platform PART=workers && exit $$chaos'

format:
	$(STAGE) make lint PART=format

restore: format
	$(STAGE) .ci/cache restore

tools: restore
	$(STAGE) sh -c '.ci/packages && make --file .config/tools.mk for-ci'

lint-others: tools
	$(STAGE) make lint PART="python typescript scripts web_ui shell"

# This stage compiles the dependencies, and yields to the other lints, which end sooner.
lint-rust: restore
	$(STAGE) nice -n 5 make lint PART=rust CLIPPY=.ci/clippy

# The comparison with other limiters has dependencies of its own, so it is linted once it has changed.
lint-peers: format
	$(STAGE) sh -c 'git diff --quiet $(PREVIOUS_RELEASE) -- benches/peers ":!*.svg" || make lint PART=peers'

program: save
	$(STAGE) .config/cargo.sh binary --example conformance --example late_worker

# The stage fails if the tests have another binary than the demo.
build-tests: program
	$(STAGE) nice -n 19 sh -c 'make test PART=build && \
		! .config/cargo.sh binary --message-format json | grep "\"fresh\":false"'

# Before any test, whose nodes would wait for the disk.
save: lint-rust tools
	$(STAGE) .ci/cache save

# The suites that wait most come first, while the compiler has work for the rest of the machine.

kubernetes: program lint-others lint-peers
	$(TEST) $(SUITE) SUITE=kubernetes

platform: kubernetes
	$(TEST) $(SUITE) SUITE=platform

jobs: platform
	$(TEST) $(SUITE) SUITE=jobs

packages: jobs
	$(TEST) $(SUITE) SUITE=packages

clients: packages
	$(TEST) $(SUITE) SUITE=clients

upgrade: clients build-tests
	$(TEST) make test SUITE=upgrade

rust: upgrade
	$(TEST) make test PART=with_waiting

.PHONY: $(shell sed -n 's/^\([a-z-]*\):.*/\1/p' $(MAKEFILE_LIST))
