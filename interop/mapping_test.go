//go:build interop

package interop

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// mapping is a way in which aiomoqt's pub_media puts frames into objects, and objects on streams.
type mapping struct {
	name   string
	drafts [2]string // of the short form, through one relay and through two
	flags  string    // without --pub-ns it offers its tracks by PUBLISH
}

var mappings = []mapping{
	{"loc/groups", [2]string{"14", "20"}, "--pub-ns"},
	{"loc/objects", [2]string{"22", "16"},
		"--video-subgroups object --audio-subgroups object --audio-frames-per-group 10 --loc-codecstring --timestamp-mapping"},
	{"loc/datagrams", [2]string{"18", "18"},
		"--pub-ns --video-subgroups object --datagram --audio-frames-per-group 10 --loc-timescale 90000"},
	{"cmaf/groups", [2]string{"16", "22"}, "--pub-ns --packaging cmaf --audio-frames-per-group 10 --timestamp-mapping"},
	{"cmaf/objects", [2]string{"20", "14"}, "--pub-ns --packaging cmaf --video-subgroups object --audio-subgroups object"},
	{"cmaf/datagrams", [2]string{"16", "22"}, "--pub-both --packaging cmaf --datagram"},
	{"locmaf/groups", [2]string{"18", "20"}, "--packaging locmaf"},
}

const (
	// comparedObjects of each track must arrive as they were sent. Of the video, that is more than two groups.
	comparedObjects = 75
	// An object counts as lost when the viewer has one that was sent this many objects later.
	overtakenBy = 150
)

// TestMappings compares what aiomoqt's sub_media gets with what its pub_media has sent, object by object.
//
// It is not parallel: its Python processes fill the machine, and would starve the tests beside it.
func TestMappings(t *testing.T) {
	film := filepath.Join(t.TempDir(), "film.mp4")
	testproc.Run(t, "ffmpeg", exec.Command(testproc.Tool(t, "ffmpeg"), append(strings.Fields(
		"-loglevel error -f lavfi -i testsrc2=size=320x180:rate=30 -f lavfi -i sine=sample_rate=48000 -t 2 "+
			"-c:v libx264 -preset ultrafast -crf 30 -g 30 -pix_fmt yuv420p -c:a aac -b:a 48k"), film)...))
	mesh := testrelay.StartMesh(t, map[string]testrelay.Plan{"a": {}, "b": {Dials: []string{"a"}}})
	run, wait := testproc.SideBySide(t, 5)
	defer wait()
	for _, m := range mappings {
		for i, edge := range mesh.Sorted() {
			for _, draft := range pythonDrafts {
				if draft == m.drafts[i] || testtool.Long {
					run(path.Join(m.name, fmt.Sprintf("relays=%d", i+1), draft), func(t *testing.T) {
						m.check(t, film, draft, mesh["a"].Relay, edge.Relay)
					})
				}
			}
		}
	}
}

func (m mapping) check(t *testing.T, film, draft string, origin, edge *testrelay.Relay) {
	root := testproc.Unique("mapping") // up to draft 16 aiomoqt ends its session when any namespace goes
	start := func(tool string, r *testrelay.Relay, flags ...string) objectList {
		args := []string{"media_aiomoqt.py", tool, r.URL("moqt") + root, "-k", "-N", "cam", "--draft", draft, "-t", "600"}
		process, file := testproc.ToFile(t, tool, aiomoqt(t, draft, append(args, flags...)...))
		return objectList{process, file}
	}
	publisher := start("pub_media", origin, append(strings.Fields(m.flags), "--mp4", film, "--loop")...)
	publisher.AwaitLog(t, "publishing...")
	edge.AwaitAnnounced(t, root+"/cam")
	viewer := start("sub_media", edge, "--analyze")
	// Where the viewer joins is not judged. It must get all that is sent after its first object has arrived.
	tracks, joined := []string{"video", "audio"}, make(map[string]int)
	for _, track := range tracks {
		testproc.Eventually(t, "the first object of "+track, func() error {
			if len(viewer.read(t, track)) == 0 {
				return testproc.ErrNotYet
			}
			return nil
		})
		joined[track] = len(publisher.read(t, track))
	}
	for _, track := range tracks {
		var got, want []mediaObject
		testproc.Eventually(t, "objects of "+track, func() (err error) {
			came := viewer.read(t, track) // first, so that the publisher's list has all of them
			got, want, err = comparedSpan(came, publisher.read(t, track), joined[track])
			return err
		})
		expectObjects(t, got, want)
	}
}

// mediaObject is a line of py/media_aiomoqt.py.
type mediaObject struct {
	Track           string
	Group, ID       uint64
	Subgroup        *uint64 // nil = a datagram
	Checksum        uint32  // of the payload
	Properties      map[string]string
	TrackProperties map[string]string
}

func (o mediaObject) sameLocation(p mediaObject) bool { return o.Group == p.Group && o.ID == p.ID }

// objectList is one of the two tools, and the file in which it lists objects.
type objectList struct {
	*testproc.Process
	file string
}

// read returns the objects of a track so far.
func (l objectList) read(t *testing.T, track string) (objects []mediaObject) {
	t.Helper()
	if !l.Running() {
		t.Fatalf("%s has ended: %v", l.Name, l.Err)
	}
	data, err := os.ReadFile(l.file)
	if err != nil {
		t.Fatal(err)
	}
	for line := range bytes.Lines(data[:bytes.LastIndexByte(data, '\n')+1]) {
		var o mediaObject
		if err := json.Unmarshal(line, &o); err != nil {
			t.Fatalf("%s wrote %q: %v", l.Name, line, err)
		}
		if o.Track == track {
			objects = append(objects, o)
		}
	}
	return objects
}

// comparedSpan cuts both lists to comparedObjects, from sent[first] on. It fails while some of these may be on their way.
func comparedSpan(came, sent []mediaObject, first int) (got, want []mediaObject, err error) {
	end, newest := first+comparedObjects, 0
	for _, o := range came {
		i := slices.IndexFunc(sent, o.sameLocation)
		if i < 0 || first <= i && i < end {
			got = append(got, o)
		}
		newest = max(newest, i)
	}
	if newest < end || len(got) < comparedObjects && newest < end+overtakenBy {
		return nil, nil, fmt.Errorf("%d of %d have arrived", len(got), comparedObjects)
	}
	return got, sent[first:end], nil
}

// expectObjects demands each object once and unchanged, in any order.
func expectObjects(t *testing.T, got, want []mediaObject) {
	t.Helper()
	var lost, changed []string
	for _, w := range want {
		i := slices.IndexFunc(got, w.sameLocation)
		if i < 0 {
			lost = append(lost, fmt.Sprintf("%d/%d", w.Group, w.ID))
			continue
		}
		if diff := cmp.Diff(w, got[i]); diff != "" {
			changed = append(changed, diff)
		}
		got = slices.Delete(got, i, i+1)
	}
	if len(lost) > 0 || len(got) > 0 {
		t.Errorf("%s: %d of %d objects are lost, and %d are duplicates or were never sent; lost: %v",
			want[0].Track, len(lost), len(want), len(got), lost)
	}
	if len(changed) > 0 {
		t.Errorf("%s: %d objects have changed; the first (-sent +got):\n%s", want[0].Track, len(changed), changed[0])
	}
}
