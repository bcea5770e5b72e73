package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// event is a line of "go test -json"; see "go doc cmd/test2json".
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64 // seconds
}

// testID names a test or subtest; without a name, its package.
type testID struct{ pkg, name string }

func (id testID) String() string {
	return strings.TrimSpace(strings.TrimPrefix(id.pkg, "github.com/moqmesh/moqmesh/") + " " + id.name)
}

// tally counts tests with their subtests, and the subtests alone.
type tally struct{ all, subtests int }

// report sums up one run. Subtests count as tests.
type report struct {
	out     io.Writer
	verbose bool
	strict  bool // a skip that does not come from package testtool is a failure

	output  map[testID][]string // of tests that have not ended
	seconds map[testID]float64  // of tests that have passed, without subtests and results from Go's cache
	cached  int                 // packages whose results came from that cache
	passed  tally
	failed  []testID
	reasons map[testID][]string // of failed tests, see lastMessages
	skipped map[string]int      // by the line that the summary has for them
}

func newReport(out io.Writer, verbose, strict bool) *report {
	return &report{
		out: out, verbose: verbose, strict: strict,
		output: make(map[testID][]string), seconds: make(map[testID]float64), reasons: make(map[testID][]string), skipped: make(map[string]int),
	}
}

// read adds the output of "go test -json". It prints a line for each package that ran, and the output of failed tests.
func (r *report) read(in io.Reader) error {
	for lines := bufio.NewReader(in); ; {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) && len(line) == 0 {
			return nil
		} else if err != nil {
			return err
		}
		var e event
		if json.Unmarshal(line, &e) != nil {
			e = event{Action: "build-output", Output: string(line)}
		}
		r.handle(e)
	}
}

func (r *report) handle(e event) {
	id := testID{e.Package, e.Test}
	switch e.Action {
	case "build-output":
		fmt.Fprint(r.out, e.Output)
	case "run", "cont":
		r.output[id] = append(r.output[id], "") // the empty line lets endPackage name a test that exits in silence
	case "pause":
		if strings.Join(r.output[id], "") == "" {
			delete(r.output, id)
		}
	case "output":
		if !strings.HasPrefix(e.Output, "=== ") {
			r.output[id] = append(r.output[id], e.Output)
		}
	case "pass", "fail", "skip":
		if e.Test == "" {
			r.endPackage(id, e)
		} else {
			r.endTest(id, e.Action)
		}
		if e.Action == "pass" && e.Test != "" && !strings.Contains(e.Test, "/") {
			r.seconds[id] = e.Elapsed
		}
		delete(r.output, id)
	}
}

func (r *report) endTest(id testID, result string) {
	if result == "skip" {
		reason, accepted := skipReason(r.output[id])
		if accepted || !r.strict {
			r.skipped[reason]++
		} else {
			result = "fail"
			r.output[id] = append(r.output[id], "in strict mode, tests skip only through package testtool\n")
		}
	}
	switch result {
	case "pass":
		r.passed.all++
		if strings.Contains(id.name, "/") {
			r.passed.subtests++
		}
	case "fail":
		r.failed, r.reasons[id] = append(r.failed, id), lastMessages(r.output[id])
	}
	if result == "fail" || r.verbose {
		fmt.Fprint(r.out, strings.Join(r.output[id], ""))
	}
}

func (r *report) endPackage(id testID, e event) {
	if e.Action == "pass" && !slices.Contains(r.output[id], "PASS\n") { // "go test" goes by the exit status alone
		e.Action, r.output[id] = "fail", []string{id.String() + ": TestMain has ended without running the tests\n"}
	}
	switch e.Action {
	case "pass":
		if slices.ContainsFunc(r.output[id], func(line string) bool { return strings.HasSuffix(line, "\t(cached)\n") }) {
			r.cached++
			maps.DeleteFunc(r.seconds, func(test testID, _ float64) bool { return test.pkg == id.pkg })
		} else {
			fmt.Fprintf(r.out, "ok    %-40s %5.1f s\n", id, e.Elapsed)
		}
	case "fail":
		// After a panic or a timeout, some tests have not ended. Theirs is the output that says why.
		for _, test := range slices.SortedFunc(maps.Keys(r.output), func(a, b testID) int { return strings.Compare(a.name, b.name) }) {
			if test.pkg == id.pkg && test != id {
				r.endTest(test, "fail")
				r.reasons[test] = append(r.reasons[test], "    it had not ended when its process exited\n")
			}
		}
		if !slices.ContainsFunc(r.failed, func(test testID) bool { return test.pkg == id.pkg }) {
			r.failed = append(r.failed, id)
		}
		fmt.Fprint(r.out, strings.Join(r.output[id], ""))
	}
}

var logLine = regexp.MustCompile(`^\s+\S+\.go:\d+: (.*)`)

// maxMessages is how many messages of a failed test the summary repeats.
const maxMessages = 12

// lastMessages returns the first line of each of a test's last messages. The summary repeats them because the logs of
// programs, which cleanups print, push the reason of a failure far up.
func lastMessages(output []string) []string {
	messages := slices.DeleteFunc(slices.Clone(output), func(line string) bool { return !logLine.MatchString(line) })
	return messages[max(0, len(messages)-maxMessages):]
}

// skipReason returns the summary's line for a skipped test, and whether strict mode accepts it.
func skipReason(output []string) (reason string, accepted bool) {
	reason = "no reason given"
	for _, line := range output { // cleanups may log after the skip
		m := logLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		if reason = cmp.Or(m[1], reason); reason == testtool.SlowMessage {
			return "slow: make suites", true
		}
		if reason == testtool.SlowWithRaceMessage {
			return "slow with the race detector: make long", true
		}
		if reason == testtool.LongOnlyMessage {
			return "further cases: make long", true
		}
		if strings.HasPrefix(reason, testtool.NotApplicableMark) {
			return reason, true
		}
		if what, _, missing := strings.Cut(reason, testtool.MissingMark); missing {
			return reason, testtool.Optional(what)
		}
	}
	return reason, false
}

// The summary lists up to maxSlowest tests that took at least minSlowSeconds.
const maxSlowest, minSlowSeconds = 30, 2

// printSlowest lists the slowest tests. Their times include waiting for a processor, and leave out parallel subtests.
func (r *report) printSlowest() {
	tests := slices.SortedFunc(maps.Keys(r.seconds), func(a, b testID) int { return cmp.Compare(r.seconds[b], r.seconds[a]) })
	for _, id := range tests[:min(len(tests), maxSlowest)] {
		if r.seconds[id] >= minSlowSeconds {
			_, _ = fmt.Fprintf(r.out, "slow %5.1f s  %s\n", r.seconds[id], id)
		}
	}
}

// summarize prints the end of the report. It returns an error if a test failed or none ran.
func (r *report) summarize() error {
	fmt.Fprintln(r.out)
	r.printSlowest()
	if r.cached > 0 {
		_, _ = fmt.Fprintf(r.out, "cached  %3d  packages\n", r.cached)
	}
	skipped := 0
	for _, reason := range slices.Sorted(maps.Keys(r.skipped)) {
		fmt.Fprintf(r.out, "skipped %3d  %s\n", r.skipped[reason], reason)
		skipped += r.skipped[reason]
	}
	for _, id := range r.failed {
		fmt.Fprintln(r.out, "FAILED", id)
		fmt.Fprint(r.out, strings.Join(r.reasons[id], ""))
	}
	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", r.passed.all, len(r.failed), skipped)
	switch {
	case len(r.failed) > 0:
		return fmt.Errorf("%d failed, the first is %s", len(r.failed), r.failed[0])
	case r.passed.all+skipped == 0:
		return errors.New("no test ran")
	}
	return nil
}
