# "make" lists the targets. CONTRIBUTING.md describes the tests, and build/go.mk has the compiler's settings.
#
# RUN=REGEXP picks tests, PKG=./relay picks packages, V=1 prints logs, and COUNT=N runs each test N times without Go's cache.
.DEFAULT_GOAL := help
include build/go.mk

FUZZTIME   ?= 20s
BASELINE   ?= 433857a
GORELEASER ?= $(GO) run github.com/goreleaser/goreleaser/v2@v2.20.7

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

bundle: $(QUIC) ## web/bundle and web/types, after a change in web/; installs the bundler with npm
	interop/install tools
	MOQMESH_STRICT=1 $(GO) generate -tags e2e ./test/compat

## Test

test: $(QUIC) ## the quick tests, as far as a change can have affected them; needs only Go and Node
	@$(SUITE) quick

lint: $(QUIC) linter ## static checks: .golangci.yml for all Go, and more for new code
	$(LINT) ./...
	if git cat-file -e 991beaa; then GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=diff.renameLimit GIT_CONFIG_VALUE_0=0 \
		$(LINT) --enable-only errcheck --new-from-rev 991beaa ./...; fi
	$(if $(QUIC),cd .quic/quic-go && GOWORK=off $(LINT) -c $(CURDIR)/build/quic/golangci.yml . ./internal/ackhandler ./internal/congestion ./internal/fastpath ./internal/udp ./internal/wire)
	@$(SUITE) lint

ci: ## the gate that every change has to pass: test, lint, stored data, canaries
	.ci/run

suite: $(QUIC) ## the suites named by S, of up to ten minutes each; installs what they need. Without S it lists them
	@$(SUITE) $(S)

suites: $(QUIC) ## all suites behind the gate
	@$(SUITE) suites

## Test for hours

long: $(QUIC) ## the long forms of all tests, and all units in full with the race detector
	@$(SUITE) long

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

.PHONY: help up demo build dist release bundle test lint ci suite suites long quicgo fuzz cover regress bench soak profile
