# How the Makefile calls Go, and what its targets need built first.
SHELL       := bash
.SHELLFLAGS := -o pipefail -c
GO          ?= go
VERSION     ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo devel)
STAMP       := -buildvcs=auto -ldflags '-s -w -X github.com/moqmesh/moqmesh/internal/build.version=$(VERSION)'

# All targets compile alike, also where a test calls Go, so that they share one build in Go's cache. The relay's profile
# is left to the targets that ship programs, because all of the relay's imports are compiled again for it.
# The compiler is faster if it writes no debug information, which the linker would drop, and collects
# no garbage below 400 MiB. Neither changes the code. Go does not promise the second option, so we ask for it.
LARGE_HEAP := $(if $(findstring gcstart,$(shell GOWORK=off $(GO) tool compile -d help)),-d=gcstart=400)
export GOFLAGS     := $(shell GOWORK=off $(GO) env GOFLAGS) -pgo=off -trimpath '-gcflags=all=-dwarf=false $(LARGE_HEAP)'
export CGO_ENABLED ?= 0

# Our builds use a copy of quic-go that takes our congestion control, see build/quic. GOWORK=off builds
# without it, as "go install" does.
ifneq ($(GOWORK),off)
GOWORK := $(CURDIR)/.quic/go.work
endif
export GOWORK
QUIC = $(filter $(CURDIR)/.quic/go.work,$(GOWORK))

$(CURDIR)/.quic/go.work: go.mod $(wildcard build/quic/*.go build/quic/_additions/*.go build/quic/_additions/internal/*/*.go \
		moq/transport/internal/fairqueue/*.go)
	@echo "Preparing quic-go"
	@GOWORK=off $(GO) run ./build/quic .quic

quick: $(QUIC)
	@$(GO) build -v $(STAMP) -o bin/ ./cmd/... 2>&1 | build/progress

# Tests get programs without a version, so that a commit does not have them linked again.
export MOQMESH_PROGRAMS := $(CURDIR)/bin/test
programs: $(QUIC)
	@$(GO) build -v -buildvcs=false -ldflags '-s -w' -o bin/test/ ./cmd/... 2>&1 | build/progress

# The programs of a release are built by its own Makefile, with its profile.
bin/release-%:
	source=$$(mktemp -d) && trap 'rm -rf "$$source"' EXIT && git archive $* | tar -xC "$$source" && \
		env -u GOWORK GOFLAGS="$$GOFLAGS -pgo=auto" make -C "$$source" build VERSION=$* && mkdir -p bin && mv "$$source/bin" $@

LINT := $(CURDIR)/bin/tools/golangci-lint run --allow-parallel-runners
linter:
	@GOWORK=off GOBIN=$(CURDIR)/bin/tools $(GO) install -ldflags '-s -w' github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.16.0

# No result comes from Go's cache, and vetting is left to "make lint".
TEST   = $(GO) test -json -count=1 -vet=off $(if $(RUN),-run '$(value RUN)')
REPORT = | $(GO) run ./test/suite $(if $(V),-v)
# $(call pick,RULE) selects tests by a rule of test/pick, unless there is none or RUN selects them. PICKED passes them on.
pick   = picked=$(if $(RUN),,$(if $1,$$($(GO) run ./test/pick $1)))
PICKED = $${picked:+-run "$$picked"}
# Process tests run one package at a time, because relays react to an overloaded machine as they would in production.
PROCESS_TEST = $(TEST) -p 1 -parallel $(AT_ONCE) -timeout 40m

# The race detector needs cgo. Without a C compiler the rest of the command is skipped, or fails in strict mode.
# By default the detector sleeps for a second whenever a program exits, and script tests start hundreds.
# SQLite and its C library are translated from C, and work on memory that the detector does not watch, outside Go's heap.
# Instrumenting them would only make the stores' tests several times slower. The driver around them is instrumented.
UNWATCHED := $(foreach package,sqlite/lib libc,'-gcflags=modernc.org/$(package)=-dwarf=false $(LARGE_HEAP) -race=false')
WITH_CC = export CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 GOFLAGS="$$GOFLAGS $(UNWATCHED)"; \
	type -P "$$($(GO) env CC)" >/dev/null || \
	{ echo "skipped: a C compiler is missing: apt-get install gcc libc6-dev"; [[ $$MOQMESH_STRICT != 1 ]]; exit; }

# test-build compiles what "make test" needs, without linking or running its tests.
test-build: programs
	@$(GO) list -test -export $(UNITS) >/dev/null

# race-build compiles what "make race" needs, without linking or running it.
race-build: $(QUIC)
	@$(WITH_CC); $(GO) list -race -test -export $(SLOWEST) $(CONCURRENT) >/dev/null

# Go starts packages in the order given, so the slowest go first.
SLOWEST   := ./cluster ./cluster/internal/faulttest ./moq/session/ietf ./relay ./control ./moq/client ./hls/internal/server
# The additions to quic-go have their tests in the copy.
ADDITIONS  = $(if $(QUIC),github.com/quic-go/quic-go $(addprefix github.com/quic-go/quic-go/internal/,ackhandler fastpath))
UNITS      = $(SLOWEST) $(ADDITIONS) $$($(GO) list -e ./... | grep -v $(addprefix -e /,$(AFTER_UNITS)))
# The process tests of "make test", which run after the units.
AFTER_UNITS := test/smoke test/programs
# The packages that have short forms, and those of the product that start goroutines.
SHORTENED  = $(call packages-with,testtool\.(Slow|SlowUnless|Rounds)\b|testing\.Short,.)
CONCURRENT = $(ADDITIONS) $(call packages-with,^[[:space:]]*go [a-z]|\.Go\b,$(addprefix ./,archive bench cluster cmd control hls ingest internal meter moq relay transcode))

# The parts of "make full". The results of the simulated packages do not depend on real time, so they can run at a low priority.
FULL_all       = $(SLOWEST) $(SHORTENED)
FULL_simulated = ./cluster ./cluster/internal/faulttest ./moq/session/ietf ./internal/route
FULL_others    = $(filter-out $(FULL_simulated) $(FULL_simulated:./%=github.com/moqmesh/moqmesh/%),$(FULL_all))

# $(call packages-with,REGEXP,FOLDERS) lists the packages that have tests, and a Go file that matches.
packages-with = $(or $(shell GOWORK=off $(GO) list -e -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' \
	$(sort $(dir $(shell grep -rlE --include='*.go' --exclude-dir='.[a-z]*' --exclude-dir=node_modules '$1' $2)))), \
	$(error found no package that matches $1))

.PHONY: quick programs linter test-build race-build
