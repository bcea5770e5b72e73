# Bare "make" lists the targets.
SHELL    := bash
.SHELLFLAGS := -o pipefail -c
GO       ?= go
VERSION  ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo devel)
BUILD    := -trimpath -buildvcs=auto -ldflags '-s -w -X github.com/moqmesh/moqmesh/internal/build.version=$(VERSION)'
SHORT    := -short
FUZZTIME ?= 20s
PLAYTIME ?= 2h
# More tests at a time than there are processors, since many of them wait.
AT_ONCE  ?= $(shell echo $$(($$(getconf _NPROCESSORS_ONLN) * 3)))
# Our builds use a copy of quic-go that takes our congestion control, see build/quic. GOWORK=off builds
# without it, as "go install" does.
ifneq ($(GOWORK),off)
GOWORK   := $(CURDIR)/.quic/go.work
endif
export GOWORK
QUIC      = $(filter $(CURDIR)/.quic/go.work,$(GOWORK))
GORELEASER ?= $(GO) run github.com/goreleaser/goreleaser/v2@v2.17.0
LINTER   := bin/tools/golangci-lint

# The parts of "make long", each of about 20 minutes at most. CONTRIBUTING.md says what they run.
LONG_TESTS := $(addprefix long-,units mesh faults services e2e matrix billing outages interop timing playback overload audience lines)
LONG_RACES := long-race long-race-mesh long-race-faults
LONG_PARTS := $(LONG_TESTS) $(LONG_RACES) racecontrol quicgo

# Every tier but race compiles as a release does, without the relay's profile, so they share one build in Go's cache.
TIERS    := test full plain lint race racecontrol e2e interop timing long $(LONG_TESTS) $(LONG_RACES) play cover fuzz
$(TIERS) programs: export GOFLAGS := $(shell GOWORK=off $(GO) env GOFLAGS) -pgo=off -trimpath
$(filter-out race,$(TIERS)) programs: export CGO_ENABLED := 0
$(TIERS): export MOQMESH_PROGRAMS := $(CURDIR)/bin/test
# By default the race detector sleeps for a second whenever a program exits, and script tests start hundreds.
race $(LONG_RACES): export GORACE := atexit_sleep_ms=0
# RUN=REGEXP picks tests by hand, V=1 prints what they log. No result comes from Go's cache. "make lint" vets.
TEST      = $(GO) test -json -count=1 -vet=off $(if $(RUN),-run '$(RUN)')
REPORT    = | $(GO) run ./test/report $(if $(V),-v)
E2E      := ./test/e2e ./test/access ./test/control ./test/compat ./test/release ./test/kubernetes ./test/matrix
# The tests that -short skips or shortens, found by their calls. Such a call in a helper selects all tests.
SHORTENS := testtool\.Slow[(]|testing\.Short
SLOW_FILES = $(shell grep -rlE --include='*_test.go' --exclude-dir='.?*' '$(SHORTENS)' .)
SLOW_TESTS = $(shell awk -F '[^[:alnum:]_]' '/^func / { name = $$2 ~ /^Test/ ? $$2 : ".*" } /$(SHORTENS)/ { print name }' $(SLOW_FILES) | paste -sd '|' -)
# With -short, the race detector runs on the product's packages that start goroutines, themselves or in their tests.
STARTS_GO := ^[[:space:]]*go [a-z]|\.Go[(]
CONCURRENT = $(sort $(dir $(shell grep -rlE --include='*.go' '$(STARTS_GO)' ./archive ./bench ./cluster ./cmd ./control ./hls ./ingest ./internal ./meter ./moq ./relay ./transcode)))
RACING    = $(if $(SHORT),$(shell $(GO) list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $(LONGEST) $(CONCURRENT)),./...)
# Packages start in the order given. These take longest, so they go first; the second list only in "make test".
LONGEST  := ./relay ./cluster ./control ./moq/client
LONG_TOO := ./web ./media ./cmd/moqmesh ./moq/transport/internal/bbr
# $(call packages,PATTERN,REGEXP,FLAGS) lists the packages of a pattern, except those in the folders that REGEXP names.
packages  = $$($(GO) list -e $3 $1 | grep -vE '^github.com/moqmesh/moqmesh/($2)(/|$$)')
# The race detector needs cgo. Without a C compiler the rest of the command is skipped, or fails in strict mode.
WITH_CC   = export CGO_ENABLED=1; type -P "$$($(GO) env CC)" >/dev/null || \
	{ echo "skipped: a C compiler is missing: apt-get install gcc libc6-dev"; [[ $$MOQMESH_STRICT != 1 ]]; exit; }

help: ## list the targets
	@sed -n 's/^\([a-z0-9]*\):.*## /\1\t/p' $(MAKEFILE_LIST)

$(CURDIR)/.quic/go.work: go.mod $(wildcard build/quic/*.go build/quic/_additions/*.go build/quic/_additions/internal/*/*.go)
	@GOWORK=off $(GO) run ./build/quic .quic

build: $(QUIC) ## programs for this machine, into bin/
	$(GO) build $(BUILD) -o bin/ ./cmd/...

up: ## a complete streaming service on this machine; ARGS go to "moqmesh up"
	@echo "Building the programs, which takes a few minutes the first time"
	@$(MAKE) -s build
	@./bin/moqmesh up $(ARGS)

# Built for a short wait: without inlining, debug information and the profile, which has everything compiled twice.
demo: $(QUIC) ## a fleet of two regions and a page that watches it; LISTEN=0.0.0.0 lets phones in your network watch, too
	@echo "Building the programs, which takes a minute or two the first time"
	@CGO_ENABLED=0 GOGC=400 $(GO) build -v -pgo=off -gcflags='all=-l -dwarf=false' $(BUILD) -o bin/demo/ ./cmd/moqmesh ./cmd/moqmesh-relay ./cmd/moqmesh-control ./cmd/moqmesh-meter ./cmd/moqmesh-archive ./cmd/moqmesh-hls 2>&1 | \
		awk '/^[a-zA-Z0-9._\/-]+$$/ { n++; printf "\r%d packages compiled", n; next } { print } END { if (n) print "" }'
	@./bin/demo/moqmesh demo $(if $(LISTEN),--listen '$(LISTEN)')

programs: $(QUIC)
	@$(GO) build -ldflags '-s -w' -o bin/test/ ./cmd/...

# The smoke test runs alone, since its relays have the default settings, which react to a busy machine.
test: programs ## units, simulated meshes and one run of the real programs; needs only Go
	@{ $(TEST) -p $(AT_ONCE) -short $(LONGEST) $(LONG_TOO) $(call packages,./...,test/smoke); units=$$?; \
		$(TEST) -short ./test/smoke && exit $$units; } $(REPORT)

full: $(QUIC) ## the tests that "make test" skips or shortens
	@$(TEST) $(if $(RUN),,-run '^($(SLOW_TESTS))$$') -p $(AT_ONCE) $(sort $(dir $(SLOW_FILES))) $(REPORT)

plain: ## with quic-go as it is, which others build with: everything compiles, and connections work
	GOWORK=off $(GO) vet ./...
	@export GOWORK=off; $(TEST) -p $(AT_ONCE) -short ./moq/transport ./moq/transport/{qmux,socket,websocket} ./moq/client $(REPORT)

linter:
	@GOWORK=off GOFLAGS= CGO_ENABLED=0 GOBIN=$(CURDIR)/$(dir $(LINTER)) $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0

lint: $(QUIC) linter ## static checks: .golangci.yml for all Go, more for code that is newer than 991beaa
	$(LINTER) run --allow-parallel-runners ./...
	@if git cat-file -e 991beaa 2>/dev/null; then \
		$(LINTER) run --allow-parallel-runners --enable-only errcheck --new-from-rev 991beaa ./...; fi # else test/lint says so
	$(if $(QUIC),cd .quic/quic-go && GOWORK=off $(CURDIR)/$(LINTER) run --allow-parallel-runners -c $(CURDIR)/build/quic/golangci.yml . ./internal/ackhandler ./internal/congestion ./internal/udp)
	@$(TEST) -tags lint ./test/lint $(REPORT)

race: $(QUIC) ## the concurrent tests of "make test" with the race detector; needs a C compiler
	@$(WITH_CC); $(TEST) -p $(AT_ONCE) -race $(SHORT) -timeout 2h $(RACING) $(REPORT)

e2e: programs ## our programs together, in browsers, and against earlier releases
	@$(TEST) -p 2 -parallel $$((2 * $(AT_ONCE))) -timeout 20m -tags e2e $(E2E) $(REPORT)

interop: programs ## with other people's programs, which interop/install installs
	@$(TEST) -parallel $(AT_ONCE) -timeout 20m -tags interop ./interop $(REPORT)

timing: programs ## assertions on real time; leave the machine alone meanwhile
	@$(TEST) -timeout 20m -tags timing ./test/timing $(REPORT)

# Every test is in a part: for each selection by folder or by name, another part runs the rest.
FAULTS   := TestRandomFaults
BILLING  := TestBill|TestQuotaCutsOff|TestFullDisk
OUTAGES  := TestFullRelays|TestArchiveOnS3
PLAYBACK := TestPlay$$|TestLiveInChromium
OVERLOAD := TestOverload|TestMemoryLimit
AUDIENCE := TestAudience|TestStormAtTheAPI|TestMeterOfALargeFleet|TestReportOfAMonth
NARROW   := TestViewersLines
only      = $(if $(RUN),,-run '^($1)')
except    = $(if $(RUN),,-skip '^($1)')
LONG_TAGS := -tags long,e2e,interop,timing
LONG_TEST = $(TEST) -p 1 -parallel $(AT_ONCE) -timeout 2h $(LONG_TAGS)

long-units:       PART = $(call packages,./...,cluster|interop|test,$(LONG_TAGS))
long-mesh:        PART = ./cluster/... $(call except,$(FAULTS))
long-faults:      PART = ./cluster/... $(call only,$(FAULTS))
long-services:    PART = $(call packages,./test/...,test/e2e|test/matrix|test/timing,$(LONG_TAGS))
long-e2e:         PART = ./test/e2e/... $(call except,$(BILLING)|$(OUTAGES))
long-billing:     PART = ./test/e2e/... $(call only,$(BILLING))
long-outages:     PART = ./test/e2e/... $(call only,$(OUTAGES))
long-matrix:      PART = ./test/matrix
long-interop:     PART = ./interop/...
long-timing:      PART = ./test/timing/... $(call except,$(PLAYBACK)|$(OVERLOAD)|$(AUDIENCE)|$(NARROW))
long-playback:    PART = ./test/timing/... $(call only,$(PLAYBACK))
long-overload:    PART = ./test/timing/... $(call only,$(OVERLOAD))
long-audience:    PART = ./test/timing/... $(call only,$(AUDIENCE))
long-lines:       PART = ./test/timing/... $(call only,$(NARROW))
long-race:        PART = $(call packages,./...,cluster|test/smoke)
long-race-mesh:   PART = ./cluster/... $(call except,$(FAULTS)|TestScripts)
long-race-faults: PART = ./cluster/... $(call only,$(FAULTS)|TestScripts)

$(LONG_TESTS): programs
	@$(LONG_TEST) $(PART) $(REPORT)

# One package for each processor: these tests mostly compute, and with less they run into the programs' own timeouts.
$(LONG_RACES): programs
	@$(WITH_CC); $(TEST) -race -timeout 2h $(PART) $(REPORT)

# Each part runs even if an earlier one fails. RUN looks for its tests in all packages instead.
long: programs ## the long forms of all tests, for hours; CONTRIBUTING.md lists its parts, such as long-mesh
ifdef RUN
	@$(LONG_TEST) ./... $(REPORT)
else
	@failed=; for part in $(LONG_PARTS); do \
		echo "== make $$part"; SECONDS=0; \
		$(MAKE) --no-print-directory $$part || failed+=" $$part"; \
		echo "$$part took $$SECONDS s"; \
	done; \
	[[ ! $$failed ]] || { echo "FAILED:$$failed"; exit 1; }
endif

# The two tests that are skipped depend on the order in which goroutines run, and fail now and then on a busy machine.
quicgo: ## quic-go's own tests, on our copy of it; PACKAGES=. picks some
	@GOWORK=off $(GO) run ./build/quic -tests .quic/tested
	cd .quic/tested/quic-go && GOWORK=off GOFLAGS=-trimpath=false TIMESCALE_FACTOR=3 $(GO) test -count=1 -skip 'TestDrainServerAcceptQueue|TestServerHandlerReturnsMidFrame' -timeout 30m $(if $(RUN),-run '$(RUN)') $(or $(PACKAGES),./...)

racecontrol: $(QUIC)
	@$(WITH_CC); $(GO) build -race -o bin/race/ ./cmd/moqmesh-control && \
		MOQMESH_PROGRAMS=$(CURDIR)/bin/race $(TEST) -parallel $(AT_ONCE) -timeout 1h -tags long,e2e ./test/control $(REPORT)

play: programs ## a page that plays for PLAYTIME: memory, latency, audio in step with video
	MOQMESH_PLAY=$(PLAYTIME) $(GO) test -count=1 -v -timeout 0 -tags long,timing -run '^TestPlay$$' ./test/timing

bundle: $(QUIC) ## web/bundle and web/types, after a change in web/
	$(GO) test -count=1 -tags e2e -run '^TestWeb(Bundles|Types)$$' ./test/compat -rewrite

fuzz: $(QUIC) ## each fuzz target for FUZZTIME
	.ci/fuzz $(FUZZTIME)

cover: programs ## statements covered by tests, by package; details in cover.out
	$(GO) test -count=1 -coverprofile cover.out -coverpkg ./... ./...
	$(GO) tool cover -func cover.out | tail -1

bench: build ## compare with the relays in MOQ_PEERS, into bench/results/
	./bin/moqmesh bench compare
	./bin/moqmesh bench capacity --out bench/results

soak: build ## 1,000 viewers, some of them stopped, and 5,000 idle sessions, into bench/results/; then play
	taskset -c 1 ./bin/moqmesh bench soak --relay-cpus 0 --out bench/results
	$(MAKE) play

profile: build ## record the profile that the compiler optimises the relay by, 3 minutes
	bench/profile

dist: $(QUIC) ## static programs for amd64 and arm64, into dist/
	for arch in amd64 arm64; do CGO_ENABLED=0 GOOS=linux GOARCH=$$arch $(GO) build $(BUILD) -o dist/linux-$$arch/ ./cmd/... || exit 1; done
	cd dist && sha256sum linux-*/* >SHA256SUMS

# With TARGETS, for tests, the relay is not compiled once more for its profile.
release: $(QUIC) ## packages for all systems, into dist/; needs buildah. TARGETS=linux_amd64 makes those of one system
	sed '$(if $(TARGETS),s/targets: .*/targets: [$(TARGETS)]/)' build/release/goreleaser.yaml >.quic/goreleaser.yaml
	GOFLAGS='-trimpath $(if $(TARGETS),-pgo=off)' GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=remote.origin.url GIT_CONFIG_VALUE_0=https://github.com/moqmesh/moqmesh.git \
		$(GORELEASER) release --config .quic/goreleaser.yaml --clean $(if $(shell git tag --points-at HEAD),--skip=publish,--snapshot)
	build/release/image

ci: ## what must stay green; installs what is missing, on Debian as root
	.ci/run

.PHONY: help quicgo build up bundle demo programs linter $(TIERS) bench soak profile dist release ci
