//go:build interop

package interop

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// testTrack is a track of draft-afrind-moq-test, which its namespace describes.
type testTrack struct {
	mapping                       int // a stream for each group, one for each object, two for each group, or datagrams
	firstGroup, groups, groupStep int
	firstID, objects, idStep      int
	size                          int
	markers, properties           bool // the last object of a group is a status; the others have two properties
}

func (k testTrack) lastGroup() int { return k.firstGroup + (k.groups-1)*k.groupStep }

func (k testTrack) namespace() []string {
	const pause = 2 // milliseconds between objects
	markers, property := 0, -1
	if k.markers {
		markers = 1
	}
	if k.properties {
		property = 0x1c00
	}
	return strings.Fields(fmt.Sprintln("moq-test-00", k.mapping, k.firstGroup, k.firstID, k.lastGroup(),
		k.firstID+(k.objects-1)*k.idStep, k.objects, k.size, k.size/2+1, pause, k.groupStep, k.idStep,
		markers, property, property, 0))
}

// testCase is a request for such a track.
type testCase struct {
	name string
	// Request is a subscription to "all" or from the "next" object on, or a fetch "forward" or "backward".
	Request   string
	Namespace []string
	From, To  [2]int // of a fetch, as draft 18 has them: To has the id after the last object, or 0 for the whole group
}

// testCases returns the cases of the long form, or every seventh of them and the long and sparse ranges.
func testCases() (cases []testCase) {
	shapes := []struct {
		name string
		testTrack
	}{
		{"plain", testTrack{groups: 3, groupStep: 1, objects: 5, idStep: 1, size: 100}},
		{"one object", testTrack{firstGroup: 1, groups: 1, groupStep: 1, objects: 1, idStep: 1, size: 1}},
		{"markers", testTrack{groups: 3, groupStep: 1, objects: 5, idStep: 1, size: 100, markers: true}},
		{"properties", testTrack{groups: 2, groupStep: 1, objects: 4, idStep: 1, size: 900, properties: true}},
		{"late start", testTrack{firstGroup: 7, groups: 3, groupStep: 1, firstID: 3, objects: 4, idStep: 1, size: 10}},
		{"gaps", testTrack{
			firstGroup: 2, groups: 4, groupStep: 5, objects: 4, idStep: 3, size: 10, markers: true, properties: true,
		}},
	}
	n := 0
	for mapping, stream := range []string{"groups", "objects", "layers", "datagrams"} {
		for _, k := range shapes {
			k.mapping = mapping
			first, last := [2]int{k.firstGroup, 0}, [2]int{k.lastGroup(), 0}
			inner := [2]int{k.lastGroup(), k.firstID + min(k.objects-1, 1)*k.idStep + 1}
			for _, c := range []testCase{
				{name: "all", Request: "all"},
				{name: "next", Request: "next"},
				{name: "fetch", Request: "forward", From: first, To: last},
				{name: "backward", Request: "backward", From: first, To: last},
				{name: "last group", Request: "forward", From: last, To: last},
				{name: "part", Request: "forward", From: [2]int{k.firstGroup, k.firstID + min(k.objects-1, 1)*k.idStep}, To: inner},
			} {
				c.name, c.Namespace = stream+"/"+k.name+"/"+c.name, k.namespace()
				if n++; n%7 == 0 || testtool.Long {
					cases = append(cases, c)
				}
			}
		}
	}
	for name, k := range map[string]testTrack{
		"600 groups":    {groups: 600, groupStep: 1, objects: 2, idStep: 1, size: 100},
		"steps of 1000": {groups: 10, groupStep: 1000, objects: 2, idStep: 1, size: 100},
		"9000 objects":  {firstGroup: 1, groups: 1, groupStep: 1, objects: 9000, idStep: 1, size: 10},
		"large objects": {groups: 4, groupStep: 1, objects: 2, idStep: 1, size: 500_000},
	} {
		from, to := [2]int{k.firstGroup, 0}, [2]int{k.lastGroup(), 0}
		cases = append(cases, testCase{name: name, Request: "forward", Namespace: k.namespace(), From: from, To: to})
	}
	return cases
}

// testResult is a line of py/moqtest_aiomoqt.py.
type testResult struct {
	Objects []testObject
	After   [2]int // the largest object in SUBSCRIBE_OK, for a subscription from the next one on
	End     string
}

type testObject struct {
	Group, ID, Priority, Status, Size int
	Subgroup                          *int // nil = a datagram
	Checksum                          uint32
	Properties                        map[string]string
}

// TestMoqTest compares what aiomoqt gets from its moq-test publisher directly, through one relay, and through two.
//
// It is not parallel: its Python processes fill the machine, and would starve the tests beside it.
func TestMoqTest(t *testing.T) {
	cert, key := testcert.NewCA(t, "ca").Server(t, "localhost").Write(t, t.TempDir(), "origin")
	cases := testCases()
	for _, draft := range []string{"18", "22"} {
		t.Run(draft, func(t *testing.T) {
			mesh := testrelay.StartMesh(t, map[string]testrelay.Plan{"a": {}, "b": {Dials: []string{"a"}}})
			port := testproc.FreePort(t)
			testproc.Start(t, "origin", python(t, "moqtest_aiomoqt.py", "origin", draft, mesh["a"].URL("moqt"), port, cert, key))
			mesh["b"].AwaitAnnounced(t, "moq-test-00")
			direct := viewTestCases(t, draft, "moqt://127.0.0.1:"+port, cases)
			for n, edge := range mesh.Sorted() {
				relayed := viewTestCases(t, draft, edge.URL("moqt"), cases)
				for i, c := range cases {
					t.Run(fmt.Sprintf("relays=%d/%s", n+1, c.name), func(t *testing.T) { c.compare(t, direct[i], relayed[i]) })
				}
			}
		})
	}
}

func viewTestCases(t *testing.T, draft, url string, cases []testCase) (results []testResult) {
	t.Helper()
	list, err := json.Marshal(cases)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	cmd := python(t, "moqtest_aiomoqt.py", "view", draft, url, testproc.Unique("track"), string(list))
	cmd.Stdout = &out
	if err := testproc.Start(t, "viewer", cmd).Wait(testproc.Timeout + time.Duration(len(cases))*time.Second); err != nil {
		t.Fatal(err)
	}
	for line := range bytes.Lines(out.Bytes()) {
		var r testResult
		if err := json.Unmarshal(line, &r); err != nil {
			t.Fatalf("the viewer wrote %q: %v", line, err)
		}
		results = append(results, r)
	}
	if len(results) != len(cases) {
		t.Fatalf("%d results for %d cases", len(results), len(cases))
	}
	return results
}

func (c testCase) compare(t *testing.T, direct, relayed testResult) {
	if len(direct.Objects) == 0 {
		t.Fatalf("the publisher sends nothing: %s", direct.End)
	}
	want := slices.Clone(direct.Objects)
	if c.Request == "next" {
		// The relay may have objects by the time that it answers. It then names the largest, and starts after that.
		want = slices.DeleteFunc(want, func(o testObject) bool {
			return slices.Compare([]int{o.Group, o.ID}, relayed.After[:]) <= 0
		})
	}
	if c.To[1] > 0 {
		// The publisher takes the end of a range for its last object, and so sends one more than was asked for.
		want = slices.DeleteFunc(want, func(o testObject) bool { return o.Group == c.To[0] && o.ID >= c.To[1] })
	}
	if diff := cmp.Diff(want, relayed.Objects); diff != "" && len(want)+len(relayed.Objects) > 0 {
		t.Errorf("%d objects, want %d (-directly +relayed):\n%.2000s", len(relayed.Objects), len(want), diff)
	}
	if relayed.End != direct.End {
		t.Errorf("it ends with %s, directly with %s", relayed.End, direct.End)
	}
}
