# How the Makefile calls Go, and what its targets need built first.
SHELL       := bash
.SHELLFLAGS := -o pipefail -c
GO          ?= go
VERSION     ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo devel)
STAMP        = -buildvcs=auto -ldflags '-s -w -X github.com/moqmesh/moqmesh/internal/build.version=$(VERSION)'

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

# test/suite knows the suites, and has .ci/install and the targets below prepare them.
SUITE = $(GO) run ./test/suite -pkg '$(PKG)' -run '$(subst ','\'',$(value RUN))' $(if $(COUNT),-count $(COUNT)) $(if $(filter-out 0,$(V)),-v)
export PATH := $(CURDIR)/.forge/bin:$(PATH)
export MOQMESH_NODE_VERSION := $(shell node --version 2>/dev/null)

# MOQ_PEERS names a folder with the Rust programs; without one they are compiled from their registry. No registry has moq-load.
MOQ_PEERS ?= $(wildcard ../shared/peers/bin)
override MOQ_PEERS := $(abspath $(MOQ_PEERS))
export MOQ_PEERS
export MOQMESH_OPTIONAL ?= $(if $(and $(MOQ_PEERS),$(wildcard $(MOQ_PEERS)/moq-load)),,moq-load)

# SQLite and its C library are translated from C, and work on memory that the race detector does not watch, outside Go's heap.
# Instrumenting them would only make the stores' tests several times slower. The driver around them is instrumented.
export MOQMESH_RACE_FLAGS    := $(foreach package,sqlite/lib libc,'-gcflags=modernc.org/$(package)=-dwarf=false $(LARGE_HEAP) -race=false')
export MOQMESH_RACE_PROGRAMS := $(CURDIR)/bin/race
race-programs: programs
	cp -R bin/test/. bin/race && CGO_ENABLED=1 GOFLAGS="$$GOFLAGS $$MOQMESH_RACE_FLAGS" $(GO) build -race -o bin/race/ ./cmd/moqmesh-control

test-release:
	@$(MAKE) release TARGETS=linux_$$($(GO) env GOARCH) GORELEASER=goreleaser

.PHONY: quick programs linter race-programs test-release
