package faulttest

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// See docs/internals/simulator.md.
var (
	seedsFlag  = flag.String("seeds", "", "seeds for the random tests, such as 7,100-199")
	scriptFlag = flag.String("script", "", "a script for TestScripts, in place of those in testdata")
	withFlag   = flag.String("with", "", "steps to add to each script")
	traceFlag  = flag.Bool("steps", false, "trace steps, route changes and gaps, and all routes at a failure")
	logsFlag   = flag.Bool("logs", false, "like -steps, with the logs of the relays")
	shrinkFlag = flag.String("shrink", "", "shorten each script that fails this check")
)

// judge runs a script as the flags say.
func judge(t *testing.T, text string) simmesh.Verdict {
	t.Helper()
	script, err := simscript.Parse(text + "\n" + *withFlag)
	if err != nil {
		t.Fatal(err)
	}
	opts := simmesh.Options{Logs: *logsFlag, Until: simmesh.Check(*shrinkFlag)}
	if *traceFlag || *logsFlag {
		opts.Trace = t.Output()
	}
	t.Log(script)
	v := simmesh.Judge(t, script, opts)
	t.Logf("%d frames, longest gap %v", v.Frames, v.Gap.Round(time.Millisecond))
	if v.Due > 0 {
		t.Logf("on full links %.2f %% of the frames in time, %d switches", 100*float64(v.InTime)/float64(v.Due), v.Switches)
	}
	if v.Failures[opts.Until] != "" {
		t.Error("shrunk:", simscript.Shrink(script, func(s simscript.Script) bool {
			return simmesh.Judge(t, s, simmesh.Options{Until: opts.Until}).Failures[opts.Until] != ""
		}))
	}
	return v
}

// mustPass runs a script that may fail no check.
func mustPass(t *testing.T, text string) simmesh.Verdict {
	t.Helper()
	v := judge(t, text)
	if len(v.Failures) > 0 {
		t.Errorf("\n%v", v.Failures)
	}
	if v.Frames == 0 {
		t.Error("no viewer got a frame")
	}
	return v
}

func TestScripts(t *testing.T) {
	testtool.SlowWithRace(t)
	if *scriptFlag != "" {
		mustPass(t, *scriptFlag)
		return
	}
	mustPassAll(t, "testdata/scripts")
}

func TestLongScripts(t *testing.T) {
	testtool.LongOnly(t)
	mustPassAll(t, "testdata/long")
}

// slowScript matches the scripts that move so much media that they take a second or more.
var slowScript = regexp.MustCompile(`^(full-|layer-resumes-|merged-group-)`)

func mustPassAll(t *testing.T, folder string) {
	files, err := filepath.Glob(filepath.Join(folder, "*.txt"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			testtool.SlowUnless(t, !slowScript.MatchString(filepath.Base(file)))
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			mustPass(t, string(text))
		})
	}
}

func TestRandomFaults(t *testing.T) {
	judgeSeeds(t, simscript.Random, seeds(t, "0", "0-15", "0-1999"))
}

func TestRandomTrees(t *testing.T) {
	judgeSeeds(t, simscript.RandomTrees, seeds(t, "0", "0-5", "0-499"))
}

func TestRandomFleet(t *testing.T) {
	judgeSeeds(t, simscript.RandomFleet, seeds(t, "0", "0-7", "0-499"))
}

func TestRandomLoad(t *testing.T) {
	testtool.Slow(t)
	judgeSeeds(t, simscript.RandomLoad, seeds(t, "0", "1-2", "0-99"))
}

// judgeSeeds runs random scripts. No seed may break an invariant, and one in a hundred may end too expensive.
func judgeSeeds(t *testing.T, generate func(seed uint64) simscript.Script, seeds []uint64) {
	testtool.SlowWithRace(t)
	var (
		mu           sync.Mutex // guards what follows
		runs, broken int
		failed       = map[simmesh.Check][]uint64{}
	)
	t.Cleanup(func() {
		expensive := len(failed[simmesh.Expensive])
		t.Logf("%d seeds: %d break an invariant, %d end too expensive", runs, broken, expensive)
		for _, c := range slices.Sorted(maps.Keys(failed)) {
			t.Logf("%s: %v", c, slices.Sorted(slices.Values(failed[c])))
		}
		if allowed := (runs + 99) / 100; expensive > allowed {
			t.Errorf("at most %d may end too expensive", allowed)
		}
	})
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			v := judge(t, fmt.Sprintf("%v; set numbers=%d", generate(seed), seed))
			t.Logf("\n%v", v.Failures)
			mu.Lock()
			defer mu.Unlock()
			runs++
			for c := range v.Failures {
				failed[c] = append(failed[c], seed)
			}
			if v.Broken() {
				broken++
				t.Fail()
			}
		})
	}
}

// seeds returns those of the flag, or else of the tier.
func seeds(t *testing.T, short, full, long string) (seeds []uint64) {
	ranges := full
	if testing.Short() {
		ranges = short
	} else if testtool.Long && !testtool.Race {
		ranges = long
	}
	for r := range strings.SplitSeq(cmp.Or(*seedsFlag, ranges), ",") {
		from, to, _ := strings.Cut(r, "-")
		first, errFirst := strconv.ParseUint(from, 10, 32)
		last, errLast := strconv.ParseUint(cmp.Or(to, from), 10, 32)
		if errFirst != nil || errLast != nil || last < first {
			t.Fatalf("-seeds: %q is neither a number nor a range", r)
		}
		for seed := first; seed <= last; seed++ {
			seeds = append(seeds, seed)
		}
	}
	return seeds
}

// When the publisher's first relay is lost and two spare ones have the same price, latency does not decide which of
// them takes over.
func TestRoutesIgnoreLatency(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	const script = "link x-h ms=%d; link y-h ms=%d; link x-y cost=5 ms=5; 0 pub h,x,y; 1 view x; 1 view y; 8 kill h"
	xFirst := mustPass(t, fmt.Sprintf(script, 5, 80)).Routes
	yFirst := mustPass(t, fmt.Sprintf(script, 80, 5)).Routes
	if !maps.Equal(xFirst, yFirst) {
		t.Errorf("routes are %v if x notices first, and %v if y does", xFirst, yFirst)
	}
}

// Failover needs no API, so a plan does not make it slower. The prices of the links give the same tree without one.
func TestPlanDoesNotDelayFailover(t *testing.T) {
	testtool.SlowWithRace(t)
	const script = `set tracks=video quick=1; relay h cents=1; link h-o cost=10; link x-o cost=20; link y-o cost=20
		link x-h; link y-h; link x-y cost=20; 0 pub o; 1 view x; 1 view y; 14 expect x via=h; 14 expect y via=h; 15 kill h;`
	const frame = 100 * time.Millisecond
	plain, planned := mustPass(t, script).Gap, mustPass(t, script+"set trees=1").Gap
	if planned >= plain+frame {
		t.Errorf("video freezes for %v with a plan, and for %v without", planned, plain)
	}
}
