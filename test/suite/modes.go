package main

import (
	"fmt"
	"runtime"
	"slices"
)

// mode is a way to call "go test".
type mode struct {
	tags  []string // build tags
	short bool     // generators run few rounds, and slow tests are skipped; see testtool.Slow
	flags string
	env   []string // added to the environment; $NAME is expanded
}

// atOnce is how many packages or process tests run together: three for each processor, since they often wait.
var atOnce = 3 * runtime.NumCPU()

var (
	packagesAtOnce = fmt.Sprintf("-p=%d -timeout=30m", atOnce)
	// Process tests run one package at a time, because relays react to an overloaded machine as they would in production.
	testsAtOnce = fmt.Sprintf("-p=1 -parallel=%d -timeout=40m", atOnce)
	// Collecting less often saves the linker a third of its time, and tests a fifth. The tests in full run at the default.
	lessGC = []string{"GOGC=400"}
	// By default the race detector sleeps for a second whenever a program exits, and script tests start hundreds.
	raceEnv = []string{"CGO_ENABLED=1", "GORACE=atexit_sleep_ms=0", "GOFLAGS=$GOFLAGS $MOQMESH_RACE_FLAGS"}

	processTags = []string{"e2e", "interop"}
	allTags     = slices.Concat(processTags, []string{"timing", "long"})
)

// Only the mode cached takes results from Go's cache.
var (
	cached    = &mode{short: true, flags: packagesAtOnce, env: lessGC}
	repeated  = &mode{short: true, flags: packagesAtOnce + " -count=20", env: lessGC}
	plainQUIC = &mode{short: true, flags: packagesAtOnce + " -count=1", env: []string{"GOWORK=off"}}
	raced     = &mode{short: true, flags: packagesAtOnce + " -count=1 -race", env: raceEnv}
	inFull    = &mode{flags: packagesAtOnce + " -count=1"}
	static    = &mode{tags: []string{"lint"}, flags: "-count=1"}
	processes = &mode{tags: processTags, flags: testsAtOnce + " -count=1"}
	timed     = &mode{tags: []string{"timing"}, flags: "-p=1 -count=1 -timeout=30m"}

	longForms = &mode{tags: allTags, flags: testsAtOnce + " -count=1 -timeout=3h"}
	longRaced = &mode{flags: "-count=1 -race -timeout=2h", env: raceEnv}
	racedAPI  = &mode{tags: allTags, flags: testsAtOnce + " -count=1", env: []string{"MOQMESH_PROGRAMS=$MOQMESH_RACE_PROGRAMS"}}
)
