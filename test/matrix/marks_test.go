//go:build e2e

package matrix

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	timed "github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/scte35"
	"github.com/moqmesh/moqmesh/internal/test/testpack"
)

// Over the ways in that have MPEG-TS, one B-frame in each second is marked by a cue of SCTE-35 and by an ID3 tag. Both
// name it.
const (
	markEvery, firstMark = 25, 11 // in frames
	// A cue is sent so many frames early, and repeated. A tag is sent once.
	cueLead, repeatLead, tagLead = 30, 20, 10
)

// The kinds of marks.
const cue, tag = "cue", "tag"

// mark is a timed event as an output has it. Its time is that of its playback.
type mark struct {
	kind string
	label
	at time.Duration
}

func (l label) marked() bool { return l.number%markEvery == firstMark }

// spliceID is the id of the cue of a frame, and the text of its tag.
func (l label) spliceID() uint32 { return uint32(l.encoder<<16 | l.number) }

func markOf(kind string, id uint32, at time.Duration) mark {
	return mark{kind, label{int(id >> 16), int(id & 0xFFFF)}, at}
}

// section returns the cue of a frame. Every other one is a time_signal.
func (p packet) section() []byte {
	const contentIdentification = 1
	c := testpack.Cue{ID: p.label.spliceID(), Out: true, PTS: ticks(p.pts), Duration: testpack.Clock / 2}
	c.Adjustment = 1 << 32
	if p.label.number%2 == 0 {
		c.Signal = contentIdentification
	}
	return c.Section()
}

// muxMarked is muxTS for a take, and adds the cues and tags of its frames.
func muxMarked(t *testing.T, to io.Writer, k take) func(packet) error {
	t.Helper()
	inserter := testpack.NewInserter(to)
	video, audio := k.tsCodecs()
	write := muxTS(t, inserter, video, audio)
	frames := k.without(func(p packet) bool { return !p.video })
	sent := 0 // of the frames
	// due returns the marked frames that are some frames ahead, and at first also those before them.
	due := func(lead int) take {
		from := min(sent+lead, len(frames))
		if sent == 0 {
			from = 0
		}
		return frames[from:min(sent+lead+1, len(frames))].without(func(p packet) bool { return !p.label.marked() })
	}
	return func(p packet) error {
		if p.video {
			for _, f := range slices.Concat(due(cueLead), due(repeatLead)) {
				inserter.Cue(f.section())
			}
			for _, f := range due(tagLead) {
				inserter.Tag(ticks(f.pts), testpack.ID3("frame", fmt.Sprint(f.label.spliceID())))
			}
			sent++
		}
		return write(p)
	}
}

func cueMark(t *testing.T, section []byte, at time.Duration) mark {
	c, err := scte35.Parse(section)
	must(t, err)
	return markOf(cue, c.ID, at)
}

func tagMark(t *testing.T, value []byte, at time.Duration) mark {
	var v struct {
		Frames [1]struct {
			Text uint32 `json:",string"`
		}
	}
	must(t, json.Unmarshal(value, &v))
	return markOf(tag, v.Frames[0].Text, at)
}

// timelines are the event types of the tracks with marks.
var timelines = map[string]string{timed.SCTE35Track: timed.SCTE35Type, timed.Track: timed.EventType}

// marksIn returns the marks in the objects of a timeline, without the repeats that each group has.
func marksIn(t *testing.T, track string, objects [][]byte) (all []mark) {
	reader := timed.Reader{EventType: timelines[track]}
	for _, object := range objects {
		records, _, err := reader.Read(object)
		must(t, err)
		for _, r := range records {
			if e, ok := r.Event(); ok {
				all = append(all, tagMark(t, e.Value, r.Time))
			} else {
				_, section, _ := r.Cue()
				all = append(all, cueMark(t, section, r.Time))
			}
		}
	}
	return all
}

// judgeMarks demands one cue and one tag for each marked frame that is shown, nearer to that than to any other frame.
func judgeMarks(all []playback) (f faults) {
	const fewest = 10 // marked frames, so that an output cannot pass by showing none
	shown := 0
	for _, p := range all {
		for _, v := range p.frames {
			if !v.marked() {
				continue
			}
			shown++
			for _, kind := range []string{cue, tag} {
				other := func(m mark) bool { return m.kind != kind || m.label != v.label }
				found := slices.DeleteFunc(slices.Clone(p.marks), other)
				if len(found) != 1 {
					f.add("events: frame %v has %d of the kind %s", v.label, len(found), kind)
				} else if off := found[0].at - v.at; off.Abs() >= frameTime/2 {
					f.add("events: the %s of frame %v is off by %v", kind, v.label, off)
				}
			}
		}
	}
	if shown < fewest {
		f.add("events: only %d frames with events are shown", shown)
	}
	return f
}

func expectMarks(t *testing.T, got []playback) {
	t.Helper()
	if f := judgeMarks(got); f != nil {
		t.Errorf("%d faults in %v; the last:\n%s", len(f), got, strings.Join(f[max(len(f)-5, 0):], "\n"))
	}
}

func TestJudgeOfMarks(t *testing.T) {
	var intact playback
	for l := (label{}); l.captured() < showTime; l.number++ {
		intact.frames = append(intact.frames, frame{l, l.captured()})
		if l.marked() {
			intact.marks = append(intact.marks, mark{cue, l, l.captured()}, mark{tag, l, l.captured()})
		}
	}
	first, rest := intact.marks[0], intact.marks[1:]
	late, standbys := first, first
	late.at, standbys.encoder = late.at+frameTime, standby
	for name, got := range map[string]playback{
		"lost":          {frames: intact.frames, marks: rest},
		"repeated":      {frames: intact.frames, marks: append([]mark{first, first}, rest...)},
		"a frame late":  {frames: intact.frames, marks: append([]mark{late}, rest...)},
		"the standby's": {frames: intact.frames, marks: append([]mark{standbys}, rest...)},
		"no video":      {marks: intact.marks},
	} {
		if f := judgeMarks([]playback{got}); len(f) != 1 {
			t.Errorf("%s: the faults are %q, want one", name, f)
		}
	}
	expectMarks(t, []playback{intact})
}
