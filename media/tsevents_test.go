package media

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"

	mediacatalog "github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/test/testpack"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	cueFrames = 150            // in a stream of these tests
	frameStep = LiveClock / 25 // between them
	immediate = testpack.Immediate
)

// cueStream is a transport stream with numbered key frames of H.264 and AAC, into which a test puts cues and tags.
type cueStream struct {
	*testpack.TS
	entries string                // of the program map, beside video and audio
	zero    int64                 // the PTS of frame 0
	step    func(frame int) int64 // is added to the video's clock; nil = nothing
	both    bool                  // and to that of the audio
	noVideo func(frame int) bool  // nil = all frames are sent
	before  map[int]func()        // by the number of a frame
}

func newCueStream() *cueStream {
	return &cueStream{
		TS: testpack.NewTS(rand.New(rand.NewPCG(1, 2)), tsPacket), entries: testpack.CueEntry + testpack.TagEntry,
		zero: 100 * LiveClock, before: make(map[int]func()),
	}
}

func (c *cueStream) pts(frame int) int64 {
	at := c.zero + int64(frame)*frameStep
	if c.step != nil {
		at += c.step(frame)
	}
	return at % tsPeriod
}

// cue sends a section before some frames.
func (c *cueStream) cue(section []byte, frames ...int) {
	for _, frame := range frames {
		c.at(frame, func() { c.Sections(testpack.CuePID, section) })
	}
}

func (c *cueStream) at(frame int, do func()) {
	earlier := c.before[frame]
	c.before[frame] = func() {
		if earlier != nil {
			earlier()
		}
		do()
	}
}

func (c *cueStream) out(id uint32, frame int) []byte {
	return testpack.Cue{ID: id, Out: true, PTS: c.pts(frame), Duration: LiveClock}.Section()
}

func (c *cueStream) tables() {
	c.Table(0, 0, "\x00\x01\xE0\x20")
	c.Table(0x20, 2, "\xE1\x00\xF0\x00\x1B\xE1\x00\xF0\x00\x0F\xE1\x01\xF0\x00"+c.entries)
}

// bytes returns a connection with some of the frames.
func (c *cueStream) bytes(from, to int) []byte {
	const sets = "\x00\x00\x01\x67\x42\xC0\x0A\xDA\x10\x9B\x01\x10\x00\x00\x03\x00\x10\x00\x00\x03" +
		"\x03\x20\xF1\x22\x6A\x00\x00\x01\x68\xCE\x0F\xC8"
	const audioStep = 1024 * LiveClock / 48000
	c.Out = nil
	c.tables()
	audio := int64(from) * frameStep
	for n := from; n < to; n++ {
		if do := c.before[n]; do != nil {
			do()
		}
		if c.noVideo == nil || !c.noVideo(n) {
			frame := fmt.Appendf(nil, "\x00\x00\x01\x09\xF0%s\x00\x00\x01\x65\x88#%03d", sets, n)
			c.PES(0x100, &testpack.Frame{PTS: c.pts(n), DTS: c.pts(n)}, 0, frame)
		}
		for ; audio < int64(n+1)*frameStep; audio += audioStep {
			at := c.zero + audio
			if c.both {
				at += c.step(n)
			}
			c.PES(0x101, &testpack.Frame{PTS: at, DTS: at}, 0, []byte{0xFF, 0xF1, 0x4C, 0x40, 1, 0x1F, 0xFC, 0x21})
		}
	}
	return c.Out
}

// cueSink publishes at the pace of the audio, and keeps the warnings about events and tracks.
type cueSink struct {
	w        *Writer
	now      time.Time
	warnings []string
	listed   []mediacatalog.DataTrack // by the first catalog
}

func (s *cueSink) Tracks(all []*Track) error {
	first := s.w.run == ""
	err := s.w.Tracks(s.now, all)
	if first {
		s.listed = mediacatalog.Documents{Hang: s.w.hangCatalog()}.DataTracks()
	}
	return err
}

func (s *cueSink) Sample(t *Track, sample Sample) error {
	if !t.Video {
		s.now = s.now.Add(t.Time(int64(sample.Duration)))
	}
	return s.w.Sample(s.now, t, sample)
}

func (s *cueSink) Warn(w Warning) {
	if w.Kind == WarnEvent || w.Kind == WarnTrack {
		s.warnings = append(s.warnings, w.Reason)
	}
}

// publishCues reads connections that are 2 s apart into one broadcast.
func publishCues(t testing.TB, connections ...[]byte) (*moq.Broadcast, *cueSink) {
	t.Helper()
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	w, err := NewWriter(b)
	if err != nil {
		t.Fatal(err)
	}
	sink := &cueSink{w: w, now: time.Unix(1_800_000_000, 0)}
	w.Warn = sink.Warn
	for _, in := range connections {
		if err := ReadTS(bytes.NewReader(in), sink); err != nil {
			t.Fatal(err)
		}
		sink.now = sink.now.Add(2 * time.Second)
		w.Restart()
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b, sink
}

// describeEvents names the cues and then the tags of a broadcast, each with the first frame that is not before it.
func describeEvents(t *testing.T, b *moq.Broadcast, sink *cueSink) (all []string) {
	t.Helper()
	frameAt := func(at time.Duration) string {
		for _, object := range slices.Concat(objectsOf(t, b, "video")...) {
			var parts fmp4.Parts
			if err := parts.Unmarshal(object); err != nil {
				t.Fatal(err)
			}
			early := time.Duration(parts[0].Tracks[0].BaseTime)*time.Second/LiveClock - at
			if early >= 2*time.Millisecond {
				return fmt.Sprintf("%v before %s", early.Round(40*time.Millisecond), object[len(object)-3:])
			}
			if early >= 0 {
				return "at " + string(object[len(object)-3:])
			}
		}
		return "after the end"
	}
	if sink.w.data.cues != nil {
		for _, r := range recordsOf(t, b, events.SCTE35Track, events.SCTE35Type) {
			cue, _, _ := r.Cue()
			all = append(all, fmt.Sprint([]string{"command", "out", "in"}[cue.Kind], " ", cue.ID, " ", frameAt(r.Time)))
		}
	}
	if sink.w.data.events != nil {
		for _, r := range recordsOf(t, b, EventTrack, events.EventType) {
			e, _ := r.Event()
			var value struct {
				ID3    []byte
				Frames []struct{ Description string }
			}
			if err := json.Unmarshal(e.Value, &value); err != nil {
				t.Fatal(err)
			}
			all = append(all, fmt.Sprint(e.Type, " ", len(value.ID3), " ", value.Frames, " ", frameAt(r.Time)))
		}
	}
	return all
}

func from(frame int, by int64) func(int) int64 {
	return func(n int) int64 {
		if n < frame {
			return 0
		}
		return by
	}
}

// tag sends an ID3 tag for a frame before another.
func (c *cueStream) tag(name string, frame, before int) {
	c.at(before, func() { c.Private(testpack.TagPID, c.pts(frame), testpack.ID3(name, "")) })
}

// aroundFrame50 sends cues and a tag before, at and after a change of the clock at frame 50.
func aroundFrame50(c *cueStream) {
	c.cue(c.out(1, 45), 30)
	c.cue(c.out(2, 49), 50) // late, by the old clock
	c.cue(c.out(3, 55), 50)
	c.cue(c.out(4, 120), 52, 100)
	c.tag("a", 60, 58)
}

const afterFrame50 = "out 1 at 045, out 2 at 049, out 3 at 055, out 4 at 120, id3 23 [{a}] at 060"

var cueCases = map[string]struct {
	script  func(c *cueStream)
	want    string
	warning string // all warnings contain it; "" = there are none
}{
	"early and repeated": {script: func(c *cueStream) {
		c.cue(c.out(1, 110), 10, 35, 60, 140)
		c.cue(testpack.Cue{ID: 1, PTS: c.pts(135), Adjustment: 12345}.Section(), 40)
		c.cue(testpack.Cue{ID: 1, PTS: c.pts(135), Adjustment: 12345}.Section(), 70)
	}, want: "out 1 at 110, in 1 at 135"},
	"before the first frame": {script: func(c *cueStream) {
		c.noVideo = func(n int) bool { return n < 10 }
		c.cue(c.out(1, 10), 0)
		c.cue(testpack.Cue{ID: 2, PTS: immediate}.Section(), 1)
	}, want: "out 1 at 010, in 2 at 010"},
	"while the video pauses": {script: func(c *cueStream) {
		c.noVideo = func(n int) bool { return n > 10 && n < 140 }
		c.cue(c.out(1, 115), 60)
	}, want: "out 1 1s before 140"},
	"across the wrap": {script: func(c *cueStream) {
		c.zero = tsPeriod - 50*frameStep
		aroundFrame50(c)
		c.cue(testpack.Cue{ID: 5, PTS: c.pts(130), Adjustment: tsPeriod - 7}.Section(), 20)
	}, want: "in 5 at 130, " + afterFrame50},
	"both clocks jump ahead": {script: func(c *cueStream) {
		c.step, c.both = from(50, 3600*LiveClock), true
		aroundFrame50(c)
	}, want: afterFrame50},
	"both clocks jump back": {script: func(c *cueStream) {
		c.step, c.both = from(50, -60*LiveClock), true
		aroundFrame50(c)
	}, want: afterFrame50},
	"the video's clock steps": {script: func(c *cueStream) {
		c.step = from(50, LiveClock*7/10)
		aroundFrame50(c)
	}, want: afterFrame50},
	"repeated after a step, with another adjustment": {script: func(c *cueStream) {
		c.cue(c.out(1, 120), 30)
		c.step, c.both = from(50, 3600*LiveClock), true
		repeat := testpack.Cue{ID: 1, Out: true, PTS: c.pts(120), Duration: LiveClock, Adjustment: 3600 * LiveClock}
		c.cue(repeat.Section(), 80)
	}, want: "out 1 0s before 120"}, // it was placed before the jump, which the broadcast bridges by the time of day
	"a stray timestamp": {script: func(c *cueStream) {
		c.cue(c.out(1, 120), 50)
		c.cue(c.out(2, 130), 51)
		c.step = func(n int) int64 { return map[int]int64{50: 2 * LiveClock}[n] }
	}, want: "out 1 at 120, out 2 at 130"},
	"without a time": {script: func(c *cueStream) {
		c.cue(testpack.Cue{ID: 1, Out: true, PTS: immediate}.Section(), 10, 12, 30, 70)
		c.cue(testpack.Cue{ID: 1, PTS: immediate}.Section(), 60)
		c.cue(testpack.Cue{Signal: 0x35, ID: 2, PTS: immediate}.Section(), 80)
		c.at(90, func() { c.Private(testpack.TagPID, immediate, testpack.ID3("a", "")) })
	}, want: "out 1 at 010, in 1 at 060, out 1 at 070, in 2 at 080, id3 23 [{a}] at 090"},
	"cancelled and sent anew": {script: func(c *cueStream) {
		c.cue(c.out(1, 120), 10, 20, 50, 60)
		c.cue(testpack.Cue{ID: 1, Cancel: true}.Section(), 30, 35)
	}, want: "out 1 at 120, command 1 at 030, out 1 at 120"},
	"heartbeats": {script: func(c *cueStream) { c.cue(testpack.SpliceSection(0, 0, nil, nil), 1, 26, 51) }},
	"long sections, and two in a packet": {script: func(c *cueStream) {
		long := testpack.Cue{Signal: 0x34, ID: 2, PTS: c.pts(90), UPID: strings.Repeat("u", 200)}.Section()
		c.at(10, func() { c.Sections(testpack.CuePID, c.out(1, 80), long) })
	}, want: "out 1 at 080, out 2 at 090"},
	"private data with CUEI": {script: func(c *cueStream) {
		c.entries = "\x06\xE1\xF0\xF0\x06\x05\x04CUEI"
		c.cue(c.out(1, 80), 10)
		c.at(20, func() { c.Private(testpack.CuePID, 0, c.out(2, 90)) })
	}, want: "out 1 at 080, out 2 at 090"},
	"other private data": {script: func(c *cueStream) {
		c.entries = "\x06\xE1\xF0\xF0\x00"
		c.at(20, func() { c.Private(testpack.CuePID, 0, []byte("something else")) })
	}, warning: "PID 496 has data of stream type 0x06"},
	"added to the map later": {script: func(c *cueStream) {
		c.entries = ""
		c.at(20, func() {
			c.entries = testpack.CueEntry
			c.tables()
		})
		c.cue(c.out(1, 80), 30)
	}, want: "out 1 at 080"},
	"encrypted": {script: func(c *cueStream) {
		section := c.out(1, 80)
		section[4] |= 0x80
		c.cue(testpack.Seal(section[:len(section)-4]), 10)
	}, warning: "encrypted"},
	"a wrong CRC": {script: func(c *cueStream) {
		section := c.out(1, 80)
		section[15]++
		c.cue(section, 10)
		c.cue(c.out(2, 80), 11)
	}, want: "out 2 at 080", warning: "CRC"},
	"a lost packet": {script: func(c *cueStream) {
		c.cue(testpack.Cue{Signal: 0x34, ID: 1, PTS: c.pts(90), UPID: strings.Repeat("u", 200)}.Section(), 10)
		c.at(10, func() { c.Out = c.Out[:len(c.Out)-tsPacket] })
		c.cue(c.out(2, 80), 11)
	}, want: "out 2 at 080", warning: "packets are missing"},
	"by another clock": {script: func(c *cueStream) {
		c.cue(c.out(1, 25*7200), 10)
		c.cue(c.out(2, -50), 11)
	}, warning: "its time is before the broadcast, or over an hour ahead"},
	"after the last frame": {script: func(c *cueStream) {
		c.noVideo = func(n int) bool { return n == cueFrames-1 }
		c.cue(testpack.Cue{ID: 1, PTS: immediate}.Section(), cueFrames-1)
	}, warning: "no frame follows"},
	"tags in several packets, and several in one": {script: func(c *cueStream) {
		c.tag("a", 20, 10)
		c.tag("a", 20, 12)
		long := testpack.ID3("b", strings.Repeat("x", 1000))
		c.at(30, func() {
			c.Private(testpack.TagPID, c.pts(30), long[:5])
			c.Private(testpack.TagPID, immediate, long[5:])
			c.Private(testpack.TagPID, c.pts(40), slices.Concat(testpack.ID3("c", ""), testpack.ID3("d", "")))
			c.Private(testpack.TagPID, c.pts(50), testpack.ID3("e", strings.Repeat("x", events.MaxTag-23)))
		})
	}, want: "id3 23 [{a}] at 020, id3 1023 [{b}] at 030, id3 23 [{c}] at 040, " +
		"id3 23 [{d}] at 040, id3 6000 [] at 050"},
	"a tag that is too large": {script: func(c *cueStream) {
		large := testpack.ID3("a", strings.Repeat("x", 100_000))
		c.at(10, func() {
			c.Private(testpack.TagPID, c.pts(10), large[:60_000])
			c.Private(testpack.TagPID, immediate, large[60_000:])
		})
		c.tag("b", 20, 20)
	}, want: "id3 23 [{b}] at 020", warning: "more than 6000 bytes"},
}

func TestEventsInTS(t *testing.T) {
	for name, tc := range cueCases {
		t.Run(name, func(t *testing.T) {
			c := newCueStream()
			tc.script(c)
			b, sink := publishCues(t, c.bytes(0, cueFrames))
			if got := strings.Join(describeEvents(t, b, sink), ", "); got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
			other := func(reason string) bool { return !strings.Contains(reason, tc.warning) }
			if (len(sink.warnings) == 0) != (tc.warning == "") || slices.ContainsFunc(sink.warnings, other) {
				t.Errorf("the warnings are %q, want %q", sink.warnings, tc.warning)
			}
		})
	}
}

// TestFirstCatalogListsTimelines: Shaka Player subscribes only to the timelines of the first catalog that it gets.
func TestFirstCatalogListsTimelines(t *testing.T) {
	_, sink := publishCues(t, newCueStream().bytes(0, 10))
	const want = "[{events io.github.moqmesh.event} {scte35 urn:scte:scte35:2022:bin}]"
	if got := fmt.Sprint(sink.listed); got != want {
		t.Errorf("it lists %s, want %s", got, want)
	}
}

func TestCuesAcrossAReconnect(t *testing.T) {
	c := newCueStream()
	c.cue(c.out(1, 20), 10)
	c.cue(c.out(2, 140), 40, 110)
	first := c.bytes(0, 50)
	c.cue(c.out(3, 130), 100)
	second := c.bytes(100, 150)
	c = newCueStream()
	c.zero = 0
	c.cue(c.out(4, 210), 200)
	b, sink := publishCues(t, first, second, c.bytes(200, 250))
	got := strings.Join(describeEvents(t, b, sink), ", ")
	// The time of the second cue was fixed before the gap, whose length is known only roughly.
	got = strings.Replace(got, "out 2 0s before", "out 2 at", 1)
	if want := "out 1 at 020, out 2 at 140, out 3 at 130, out 4 at 210"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestTooManyCuesLeaveTagsAlone(t *testing.T) {
	c := newCueStream()
	const sent = 100
	for id := range uint32(sent) {
		c.cue(c.out(id, 100), 10)
	}
	c.tag("a", 12, 12)
	b, sink := publishCues(t, c.bytes(0, cueFrames))
	if got := describeEvents(t, b, sink); len(got) != events.Burst+1 || len(sink.warnings) != sent-events.Burst {
		t.Errorf("%d events and %d warnings, want %d cues, a tag, and a warning for each other cue",
			len(got), len(sink.warnings), events.Burst)
	}
}

// TestCuesThroughFFmpeg: ffmpeg copies SCTE-35 into PES packets of the stream type 0x06, without any descriptor.
func TestCuesThroughFFmpeg(t *testing.T) {
	source := load(t, ffmpeg(t, "-f lavfi -i color=size=64x64:rate=25:d=2 -c:v libx264 -f mpegts a"), "a")
	var withCues bytes.Buffer
	inserter := testpack.NewInserter(&withCues)
	inserter.Entries = testpack.CueEntry
	var first int64
	inserter.BeforeFrame = func(pts int64) {
		if first = cmp.Or(first, pts); pts == first+10*frameStep {
			inserter.Cue(testpack.Cue{ID: 1, Out: true, PTS: first + LiveClock}.Section())
		}
	}
	path := filepath.Join(t.TempDir(), "cues.ts")
	if _, err := io.Copy(inserter, bytes.NewReader(source)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, withCues.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	copied := load(t, ffmpeg(t, "-i "+path+" -map 0 -c copy -copyts -mpegts_copyts 1 -f mpegts a"), "a")
	for name, in := range map[string][]byte{"before ffmpeg": withCues.Bytes(), "after ffmpeg": copied} {
		b, sink := publishCues(t, in)
		const want = firstTime + 80*time.Millisecond + time.Second // B-frames delay the first frame by two
		got := recordsOf(t, b, events.SCTE35Track, events.SCTE35Type)
		if len(got) != 1 || got[0].Time != want || sink.warnings != nil {
			t.Errorf("%s: %s and %q, want one cue at %v", name, events.Encode(got...), sink.warnings, want)
		}
	}
}

// FuzzTSEvents puts any payloads into the packets of the streams with events. A cue is sealed, so that it passes the
// CRC.
func FuzzTSEvents(f *testing.F) {
	c := newCueStream()
	cue := c.out(1, 3)
	c.Private(testpack.TagPID, c.pts(2), testpack.ID3("a", strings.Repeat("b", 200)))
	c.Private(testpack.CuePID, immediate, cue)
	c.Sections(testpack.CuePID, cue, cue)
	f.Add(c.Out, cue[:len(cue)-4], false)
	f.Add(c.Out, []byte{}, true)
	f.Fuzz(func(t *testing.T, packets, section []byte, private bool) {
		c := newCueStream()
		if private {
			c.entries = "\x06\xE1\xF0\xF0\x00" + testpack.TagEntry
		}
		c.at(2, func() {
			for p := range slices.Chunk(packets[:len(packets)/tsPacket*tsPacket], tsPacket) {
				c.Out = append(append(c.Out, tsSync, p[1]&0x40|1, 0xF0|p[2]&1), p[3:]...)
			}
		})
		if len(section) >= 3 {
			c.cue(testpack.Seal(section), 1, 3)
		}
		b, sink := publishCues(t, c.bytes(0, 5))
		if n := len(slices.Concat(objectsOf(t, b, "video")...)); n != 5 {
			t.Errorf("%d of 5 frames are published", n)
		}
		describeEvents(t, b, sink)
	})
}
