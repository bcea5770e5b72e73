//go:build e2e

package year

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testacme"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// The long form has longSeeds years. Each has every kind of event, and extraEvents more.
const longSeeds, extraEvents = 3, 3

// year is one server, its clients, and what is known about it.
type year struct {
	*testing.T
	*server
	random  *rand.Rand
	began   time.Time
	show    *show
	monitor *monitor
	ledger  *ledger
	backups []backup
	changes int // how many reloads there have been
	formats int // how often the encoder has changed its format

	primary         *testpostgres.Server // nil while the store is a file
	databaseAddress *testpostgres.Balancer
}

func TestYear(t *testing.T) {
	seeds := []uint64{1}
	if testtool.Long {
		for seed := uint64(2); seed <= longSeeds; seed++ {
			seeds = append(seeds, seed)
		}
	}
	if seed, err := strconv.ParseUint(os.Getenv("MOQMESH_SEED"), 10, 64); err == nil {
		seeds = []uint64{seed}
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel() // a year mostly waits
			if isolated(t) {
				runYear(t, rand.New(rand.NewPCG(seed, 0)))
			}
		})
	}
}

// isolated runs the test again with a network, mounts and processes of its own, and returns true there. So the server has port 443,
// its name and its disks, and reaches nothing else.
func isolated(t *testing.T) bool {
	const inside = "MOQMESH_TEST_ISOLATED"
	if os.Getenv(inside) != "" {
		return true
	}
	testtool.NeedRoot(t)
	testproc.Need(t, "ffmpeg", "unshare", "ip")
	testpostgres.Need(t)
	testacme.New(t) // it builds the authority, which takes the network
	const script = `echo "127.0.0.1 localhost $1" >"$0/hosts" && mount --bind "$0/hosts" /etc/hosts && ip link set lo up && shift && exec "$@"`
	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-c", script, t.TempDir(), serverName,
		os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=30m")
	cmd.Env = append(os.Environ(), inside+"=1", "MOQMESH_PROGRAMS="+testproc.Program(t, ""))
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Run(); err != nil {
		t.Error(err)
	}
	return false
}

// schedule returns the names of a year's events.
func schedule(random *rand.Rand) []string {
	if given := os.Getenv("MOQMESH_EVENTS"); given != "" {
		return strings.Split(given, ",")
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(events)), func(name string) bool { return events[name].longOnly && !testtool.Long })
	if testtool.Long {
		for range extraEvents {
			names = append(names, pick(random, names...))
		}
	}
	random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return names
}

func pick[T any](random *rand.Rand, among ...T) T { return among[random.IntN(len(among))] }

func runYear(t *testing.T, random *rand.Rand) {
	y := &year{T: t, random: random, began: time.Now()}
	names := schedule(random)
	y.note("the events: %s", strings.Join(names, ","))
	alerts := receiveAlerts(y)
	y.server = newServer(t, alerts.url)
	y.show = startShow(y)
	y.ledger = &ledger{year: y, unbilled: make(map[string]periods)}
	y.monitor = startMonitor(y, alerts)
	y.ledger.closeLastMonth()
	y.settle()
	y.takeBackup(true) // so that a machine can be lost at any time

	for _, name := range names {
		e, known := events[name]
		if !known {
			t.Fatalf("there is no event %q", name)
		}
		y.note("=== %s", name)
		y.ledger.addKey()
		undisturbed := y.show.watchForDisturbance()
		e.happen(y)
		y.settle()
		if err := undisturbed(); err != nil && e.harmless {
			t.Errorf("%s: %v", name, err)
		}
		y.ledger.check()
		if t.Failed() {
			t.FailNow()
		}
	}
	if testtool.Long {
		y.monitor.awaitSilence()
	}
}

// settle waits until the server works again, says so, and has nothing raised.
func (y *year) settle() {
	y.Helper()
	since := time.Now()
	y.await("the show goes on", func() error { return y.show.seenSince(since) })
	y.await("new clients are served", func() error { return y.monitor.servedSince(since) })
	y.await("nothing stays raised", y.monitor.nothingRaised)
	y.note("settled after %v", time.Since(since).Round(time.Second/10))
}

// await is [testproc.Eventually], and notes why a long wait goes on.
func (y *year) await(what string, probe func() error) {
	y.Helper()
	noted := time.Now()
	testproc.Eventually(y.T, what, func() error {
		err := probe()
		if err != nil && time.Since(noted) > showWithin {
			noted = time.Now()
			y.note("waiting until %s: %v", what, err)
		}
		return err
	})
}

// note logs a line with the time since the year began.
func (y *year) note(format string, args ...any) {
	_, _ = fmt.Fprintf(y.Output(), "%6.1f %s\n", time.Since(y.began).Seconds(), fmt.Sprintf(format, args...))
}

func (y *year) must(errs ...error) {
	y.Helper()
	if err := errors.Join(errs...); err != nil {
		y.Fatal(err)
	}
}

// repeat calls do again and again, with a pause in between, until the test ends.
func (y *year) repeat(pause time.Duration, do func(context.Context)) {
	var running sync.WaitGroup
	y.Cleanup(running.Wait)
	running.Go(func() {
		for ctx := y.Context(); ctx.Err() == nil; time.Sleep(pause) {
			do(ctx)
		}
	})
}
