package simmesh

import (
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"sort"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

const (
	// sampleEvery is how often the judge inspects the mesh.
	sampleEvery = 100 * time.Millisecond
	// warmUp is how long relays run before a script's time 0.
	warmUp = 2 * time.Second
	// never is later than any time of a script.
	never = 1000 * time.Hour
)

// Options are for debugging a script.
type Options struct {
	Trace io.Writer // gets steps, route changes, gaps and failures; nil = none
	Logs  bool      // adds the logs of relays to Trace
	Until Check     // the run ends when this check fails; "" = it runs to its end

	tamper func(*judge) // lets the judge's own tests break the mesh
}

// judge runs a script on a mesh and checks the outcome. All of its state belongs to the test's goroutine, which
// performs the steps and writes the media; viewers report to it through inbox. Times count from the script's time 0.
type judge struct {
	m        *Mesh
	opts     Options
	settings simscript.Args
	verdict  *Verdict
	zero     time.Time
	agenda   []event // by time
	inbox    inbox
	label    string      // of its goroutines
	api      *planAPI    // nil without planned trees
	fleet    *fleetLinks // nil unless the links are those of a fleet

	paths, tracks []string // of each publisher
	links         []*scriptLink
	publishers    []*scriptPublisher
	viewers       []*scriptViewer
	names         map[uint64]string         // of all hop ids, also former ones
	farEnds       map[sessionID]*moq.Origin // the neighbour's process when each was first used

	period    period
	steps     []time.Duration          // when each began or ended
	serving   map[string][]uint64      // the last hop list in use, by relay and path
	followed  map[string][]*scriptLink // the links of those at relays with viewers, as of the last sample
	crossings map[crossing]bool        // what those make up together
	objects   census                   // what relays held before the first step

	unfinished int           // steps that have not begun or not ended
	lastFault  time.Duration // when one last began
	lastRepair time.Duration
	lastMove   time.Duration            // when a route last changed
	listsRead  time.Duration            // when all relays will have polled their connect_api
	loops      map[string]time.Duration // since when each has existed
}

type event struct {
	at time.Duration
	do func()
}

// Judge runs a script in a bubble of its own. Failed checks are in the verdict, and do not fail the test.
func Judge(t *testing.T, s simscript.Script, opts Options) (v Verdict) {
	t.Helper()
	v = Verdict{Failures: Failures{}, Routes: map[string]string{}}
	defer func() {
		// Only synctest panics on this goroutine: the bubble has goroutines that never end.
		if reason := recover(); reason != nil {
			v.Failures.add(LeakedGoroutine, "%v", reason)
		}
	}()
	synctest.Test(t, func(t *testing.T) { newJudge(t, s, opts, &v).run() })
	return v
}

func newJudge(t *testing.T, s simscript.Script, opts Options, v *Verdict) *judge {
	j := &judge{
		m: Prepare(t, 20*time.Millisecond), opts: opts, settings: s.Settings(), verdict: v, tracks: s.Tracks(),
		zero: time.Now().Add(warmUp), names: map[uint64]string{}, lastFault: -never, lastRepair: -never,
		farEnds: map[sessionID]*moq.Origin{}, serving: map[string][]uint64{}, followed: map[string][]*scriptLink{},
	}
	for i := range j.settings.Int("n", 1) {
		j.paths = append(j.paths, fmt.Sprint("cam", i))
	}
	j.labelGoroutines()
	j.buildMesh(s)
	j.schedule(0, func() { j.objects = j.countObjects() })
	for _, step := range s {
		if step.Timed() {
			j.plan(step)
		}
	}
	j.every(0, sampleEvery, func() bool { j.sample(); return true })
	if opts.tamper != nil {
		opts.tamper(j)
	}
	return j
}

func (j *judge) buildMesh(s simscript.Script) {
	m, set := j.m, j.settings
	m.shipped = true
	m.gossip, m.api, m.protect, m.public = set.On("gossip"), set.On("api"), set.On("protect"), set.On("public")
	m.trees = set.On("trees")
	m.api = m.api || m.trees
	m.speaks = j.versions(set)
	if j.opts.Logs {
		m.log = j.traceLogger()
	}
	for _, step := range s.Steps("link") {
		j.addLink(step.Target, step.Args)
	}
	for _, step := range s.Steps("relay") {
		m.Relay(step.Target).cacheAge = step.Duration("cache", 0)
		m.Relay(step.Target).unprobed = step.On("unprobed")
	}
	for i, a := range m.relays {
		for _, b := range m.relays[i+1:] {
			switch {
			case j.between(a, b) != nil:
			case m.trees:
				j.addLink(a.name+"-"+b.name, simscript.Args{"ondemand": "1"})
			case m.gossip:
				j.addLink(a.name+"-"+b.name, nil).unlisted++
			}
		}
	}
	for _, r := range m.relays {
		// Ids break ties, so they must stay the same when a script is shrunk.
		r.renew(uint64(crc32.ChecksumIEEE([]byte(r.name))))
		j.names[r.id] = r.name
	}
	if m.trees {
		j.startAPI(s)
	}
	if set.On("fleet") {
		j.startFleet()
	}
	for _, r := range m.relays {
		r.start()
	}
}

// versions returns the protocol that a step asks for, or that of the mesh.
func (j *judge) versions(args simscript.Args) protocol.Versions {
	if !args.Has("proto") {
		return j.m.speaks
	}
	v, err := protocol.ParseVersions([]string{args["proto"]})
	j.m.check(err)
	return v
}

func (j *judge) run() {
	j.await(never, func() bool { return j.unfinished == 0 })
	j.advance(j.settings.Duration("tail", 8*time.Second))
	if !j.settings.On("quick") {
		j.checkRest()
	}
	j.checkBounds()
	j.agenda = nil
	if !j.settings.On("quick") && !j.decided() {
		j.checkLeaks()
	}
}

func (j *judge) now() time.Duration { return time.Since(j.zero) }

// decided reports whether the rest of the run is of no interest.
func (j *judge) decided() bool { return j.verdict.Failures[j.opts.Until] != "" }

// schedule adds an event, after others of the same time.
func (j *judge) schedule(at time.Duration, do func()) {
	i := sort.Search(len(j.agenda), func(i int) bool { return j.agenda[i].at > at })
	j.agenda = slices.Insert(j.agenda, i, event{at, do})
}

// every calls do at intervals until it returns false.
func (j *judge) every(first, interval time.Duration, do func() bool) {
	j.schedule(first, func() {
		if do() {
			j.every(first+interval, interval, do)
		}
	})
}

// advance lets time pass, and runs the events that become due.
func (j *judge) advance(d time.Duration) {
	end := j.now() + d
	for len(j.agenda) > 0 && j.agenda[0].at <= end {
		if j.decided() {
			return
		}
		next := j.agenda[0]
		j.agenda = slices.Delete(j.agenda, 0, 1)
		time.Sleep(next.at - j.now())
		next.do()
	}
	time.Sleep(end - j.now())
	synctest.Wait()
}

// await advances until a condition holds, and returns false if it does not within the timeout.
func (j *judge) await(timeout time.Duration, holds func() bool) bool {
	for end := j.now() + timeout; !holds(); j.advance(500 * time.Millisecond) {
		if j.now() >= end || j.decided() {
			return false
		}
	}
	return true
}

func (j *judge) fail(c Check, format string, args ...any) {
	if j.verdict.Failures[c] != "" || j.decided() {
		return
	}
	what := fmt.Sprintf(format, args...)
	j.verdict.Failures.add(c, "at %s: %s", seconds(j.now()), what)
	j.trace("FAIL %s: %s", c, what)
	j.dump()
}
