# "make" lists the targets. CONTRIBUTING.md describes the tests, and build/go.mk has the compiler's settings.
#
# RUN=REGEXP picks tests, V=1 prints their logs, and PKG=./relay picks packages where a target tests several.
.DEFAULT_GOAL := help
include build/go.mk

FUZZTIME   ?= 20s
BASELINE   ?= 433857a
GORELEASER ?= $(GO) run github.com/goreleaser/goreleaser/v2@v2.20.7
# AT_ONCE is how many packages or process tests run together: three for each processor, since they often wait.
AT_ONCE    ?= $(shell echo $$(($$(getconf _NPROCESSORS_ONLN) * 3)))

help:
	@sed -n 's/^## \(.*\)/\n\1/p; s/^\([a-z0-9-]*\):.*## /  \1\t/p' Makefile | expand -t 14

## Run and build

up: quick ## a complete streaming service on this machine; ARGS go to "moqmesh up"
	@bin/moqmesh up $(ARGS)

demo: quick ## a fleet of two regions and a hub, and a page that watches it; LISTEN=0.0.0.0 lets phones in your network watch, too
	@bin/moqmesh demo $(if $(LISTEN),--listen '$(LISTEN)')

build: $(QUIC) ## programs for this machine, optimised with the relay's profile, into bin/
	$(GO) build -pgo=auto $(STAMP) -o bin/ ./cmd/...

dist: $(QUIC) ## those for Linux on amd64 and arm64, into dist/
	for arch in amd64 arm64; do GOOS=linux GOARCH=$$arch $(GO) build -pgo=auto $(STAMP) -o dist/linux-$$arch/ ./cmd/... || exit 1; done
	cd dist && sha256sum linux-*/* >SHA256SUMS

release: $(QUIC) ## packages for all systems, into dist/; needs buildah. TARGETS=linux_amd64 makes one system's, without the profile
	sed '$(if $(TARGETS),s/targets: .*/targets: [$(TARGETS)]/)' build/release/goreleaser.yaml >.quic/goreleaser.yaml
	$(if $(TARGETS),,GOFLAGS=-trimpath) GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=remote.origin.url GIT_CONFIG_VALUE_0=https://github.com/moqmesh/moqmesh.git \
		$(GORELEASER) release --config .quic/goreleaser.yaml --clean $(if $(shell git tag --points-at HEAD),--skip=publish,--snapshot)
	build/release/image

bundle: $(QUIC) ## web/bundle and web/types, after a change in web/
	$(GO) generate -tags e2e ./test/compat

## Test

test: programs ## units, simulated meshes and one run of the real programs, in their short forms; needs only Go
	@{ $(TEST) -p $(AT_ONCE) -short $(or $(PKG),$(UNITS)); units=$$?; \
		$(if $(PKG),,$(PROCESS_TEST) $(addprefix ./,$(AFTER_UNITS)) &&) exit $$units; } $(REPORT)

full: programs ## the tests that "make test" skips or shortens, in full; PART=simulated and PART=others split them
	@$(call pick,shortened) && $(TEST) $(PICKED) -p $(AT_ONCE) -timeout 30m $(or $(PKG),$(FULL_$(or $(PART),all)),$(error PART is simulated or others)) $(REPORT)

race: programs ## the concurrent packages of "make test" with the race detector; needs a C compiler. SHARE=0/6 runs the first sixth
	@$(WITH_CC); $(call pick,$(if $(SHARE),share $(SHARE))) && $(TEST) $(PICKED) -p $(AT_ONCE) -race -short -timeout 30m $(or $(PKG),$(SLOWEST) $(CONCURRENT)) $(REPORT)

plain: ## connections with unmodified quic-go, which "go install" builds with
	@export GOWORK=off; $(TEST) -p $(AT_ONCE) -short $(or $(PKG),./moq/client ./moq/transport $(addprefix ./moq/transport/,qmux socket websocket)) $(REPORT)

lint: $(QUIC) linter ## static checks: .golangci.yml for all Go, and more for new code
	$(LINT) ./...
	if git cat-file -e 991beaa; then $(LINT) --enable-only errcheck --new-from-rev 991beaa ./...; fi
	$(if $(QUIC),cd .quic/quic-go && GOWORK=off $(LINT) -c $(CURDIR)/build/quic/golangci.yml . ./internal/ackhandler ./internal/congestion ./internal/fastpath ./internal/udp ./internal/wire)
	@$(TEST) -tags lint ./test/lint $(REPORT)

e2e: programs ## our programs together, in browsers, and against earlier releases
	@$(PROCESS_TEST) -tags e2e $(or $(PKG),$(addprefix ./test/,e2e fleet up year noisy diagnosis access control compat release kubernetes matrix long/...)) $(REPORT)

interop: programs ## with other people's programs, which interop/install installs
	@$(PROCESS_TEST) -tags interop $(or $(PKG),./interop ./interop/openapi ./interop/shaka) $(REPORT)

timing: programs ## assertions on real time; leave the machine alone meanwhile
	@$(TEST) -p 1 -timeout 20m -tags timing $(or $(PKG),./test/timing/...) $(REPORT)

ci: ## all tests above; installs what is missing, on Debian as root
	.ci/run

## Test for hours

long: programs ## the long forms of all tests; each package is a part that PKG can pick
	@$(PROCESS_TEST) -timeout 3h -tags long,e2e,interop,timing $(or $(PKG),./...) $(REPORT)

long-race: programs ## all units in full with the race detector, and test/control with it in the API's processes
	@$(WITH_CC); $(TEST) -race -timeout 2h $(or $(PKG),$(UNITS)) $(REPORT)
ifndef PKG
	@$(WITH_CC); cp -R bin/test/. bin/race && $(GO) build -race -o bin/race/ ./cmd/moqmesh-control && \
		MOQMESH_PROGRAMS=$(CURDIR)/bin/race $(PROCESS_TEST) -tags long,e2e ./test/control $(REPORT)
endif

quicgo: ## quic-go's own tests, on our copy of it
	build/quic/test $(if $(RUN),-run '$(value RUN)') $(or $(PKG),./...)

fuzz: $(QUIC) ## each fuzz target for FUZZTIME
	.ci/fuzz $(FUZZTIME)

cover: programs ## statements covered by tests; details in cover.out
	$(GO) test -count=1 -timeout 1h -coverprofile cover.out -coverpkg ./... ./...
	$(GO) tool cover -func cover.out | tail -1

## Measure

regress: build bin/release-$(BASELINE) ## compare with the release BASELINE, and fail on what is worse; ARGS go to "moqmesh bench regress"
	bin/moqmesh bench regress --baseline bin/release-$(BASELINE) $(ARGS)

bench: build ## compare with the relays in MOQ_PEERS, into bench/results/
	bin/moqmesh bench compare
	bin/moqmesh bench capacity --out bench/results

soak: build ## 1,000 viewers, some of them stopped, and 5,000 idle sessions, into bench/results/
	taskset -c 1 bin/moqmesh bench soak --relay-cpus 0 --out bench/results

profile: build ## record the profile that the compiler optimises the relay by, 3 minutes
	bench/profile

.PHONY: help up demo build dist release bundle test full race plain lint e2e interop timing ci
.PHONY: long long-race quicgo fuzz cover regress bench soak profile
