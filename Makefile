# Bare "make" lists the targets.
SHELL    := bash
GO       ?= go
VERSION  ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo devel)
BUILD    := -trimpath -buildvcs=auto -ldflags '-s -w -X github.com/moqmesh/moqmesh/internal/build.version=$(VERSION)'
UNITS     = $(shell $(GO) list ./... | grep -v /interop)
# The packages that are left out here start no goroutines, and their tests compute for long.
RACING    = $(filter-out %/bbr %/moq/route %/token,$(UNITS))
FUZZTIME ?= 20s
PLAYTIME ?= 2h
# Packages that the race detector tests at a time. Many tests wait for real timeouts, so one more than there are processors.
AT_ONCE  ?= $(shell echo $$(($$(getconf _NPROCESSORS_ONLN) + 1)))
# Our builds use a copy of quic-go that takes our congestion control, see build/quic. GOWORK=off builds
# without it, as "go install" does.
ifneq ($(GOWORK),off)
GOWORK   := $(CURDIR)/.quic/go.work
endif
export GOWORK
QUIC      = $(filter $(CURDIR)/.quic/go.work,$(GOWORK))
GORELEASER ?= $(GO) run github.com/goreleaser/goreleaser/v2@v2.17.0
LINTER   := github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0

# The relay's profile would have every package compiled a second time.
test plain race fuzz lint cover interop play: export GOFLAGS := $(shell GOWORK=off $(GO) env GOFLAGS) -pgo=off

help: ## list the targets
	@sed -n 's/^\([a-z]*\):.*## /\1\t/p' $(MAKEFILE_LIST)

$(CURDIR)/.quic/go.work: go.mod $(wildcard build/quic/*.go build/quic/additions/*)
	@GOWORK=off $(GO) run ./build/quic .quic

build: $(QUIC) ## programs for this machine, into bin/
	$(GO) build $(BUILD) -o bin/ ./cmd/...

# Built for a short wait: without inlining, debug information and the profile, which has everything compiled twice.
demo: $(QUIC) ## a fleet of two regions and a page that watches it; LISTEN=0.0.0.0 lets phones in your network watch, too
	@echo "Building the programs, which takes a minute or two the first time"
	@set -o pipefail; CGO_ENABLED=0 GOGC=400 $(GO) build -v -pgo=off -gcflags='all=-l -dwarf=false' $(BUILD) -o bin/demo/ ./cmd/moqmesh ./cmd/moqmesh-relay ./cmd/moqmesh-control ./cmd/moqmesh-meter 2>&1 | \
		awk '/^[a-zA-Z0-9._\/-]+$$/ { n++; printf "\r%d packages compiled", n; next } { print } END { if (n) print "" }'
	@./bin/demo/moqmesh demo $(if $(LISTEN),--listen '$(LISTEN)')

test: $(QUIC) ## everything; what this machine lacks is skipped with a line
	$(GO) vet ./...
	$(GO) test -timeout 20m $(UNITS)
	$(GO) test -timeout 40m -parallel 4 ./interop

plain: ## tests of connections with quic-go as it is, which others build with
	GOWORK=off $(GO) vet ./...
	GOWORK=off $(GO) test ./moq/transport/... ./moq/client

race: $(QUIC) ## with the race detector: all but the longest tests, pure computation and interop
	$(GO) test -p $(AT_ONCE) -race -short -timeout 20m $(RACING)

fuzz: $(QUIC) ## each fuzz target for FUZZTIME
	.ci/fuzz $(FUZZTIME)

lint: $(QUIC) ## format, import rules and mistakes, as .golangci.yml says
	$(GO) run $(LINTER) run --allow-parallel-runners ./...

cover: $(QUIC) ## statements covered by tests, by package; details in cover.out
	$(GO) test -coverprofile cover.out -coverpkg ./... $(UNITS)
	$(GO) tool cover -func cover.out | tail -1

interop: $(QUIC) ## with other implementations, browsers and files; MOQ_PEERS names their folder
	$(GO) test -count=1 -timeout 40m -parallel 4 ./interop

long: $(QUIC) ## the proofs that take minutes, whole: TestLong… of interop
	MOQMESH_LONG=1 $(GO) test -count=1 -v -timeout 60m -run '^TestLong' ./interop

play: $(QUIC) ## a page that plays a live film for PLAYTIME: memory, latency, sound with the picture
	MOQMESH_LONG=1 MOQMESH_PLAY=$(PLAYTIME) $(GO) test -count=1 -v -timeout 0 -run '^TestLongPlay$$' ./interop

bench: build ## compare with the relays in MOQ_PEERS, into bench/results/
	./bin/moqmesh bench compare
	./bin/moqmesh bench capacity --out bench/results

soak: build ## 1,000 viewers, some of them stopped, and 5,000 idle sessions, into bench/results/; then play
	taskset -c 1 ./bin/moqmesh bench soak --relay-cpus 0 --out bench/results
	$(MAKE) play

profile: build ## record the profile that the compiler optimises the relay by, 2 minutes
	bench/profile

dist: $(QUIC) ## static programs for amd64 and arm64, into dist/
	for arch in amd64 arm64; do CGO_ENABLED=0 GOOS=linux GOARCH=$$arch $(GO) build $(BUILD) -o dist/linux-$$arch/ ./cmd/... || exit 1; done
	cd dist && sha256sum linux-*/* >SHA256SUMS

# With TARGETS, for tests, the relay is not compiled once more for its profile.
release: $(QUIC) ## packages for all systems, into dist/; needs buildah. TARGETS=linux_amd64 makes those of one system
	sed '$(if $(TARGETS),s/targets: .*/targets: [$(TARGETS)]/)' build/release/goreleaser.yaml >.quic/goreleaser.yaml
	GOFLAGS=$(if $(TARGETS),-pgo=off,-trimpath) GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=remote.origin.url GIT_CONFIG_VALUE_0=https://github.com/moqmesh/moqmesh.git \
		$(GORELEASER) release --config .quic/goreleaser.yaml --clean $(if $(shell git tag --points-at HEAD),--skip=publish,--snapshot)
	build/release/image

ci: lint test plain race ## what must stay green; test includes interop, which MOQMESH_STRICT=1 keeps from skipping

.PHONY: help build demo test plain race fuzz lint cover interop long play bench soak profile dist release ci
