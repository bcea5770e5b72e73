package hlsindex

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cea608"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// CatalogTrack has the hang catalog of a broadcast.
const CatalogTrack = catalog.HangTrack

// MaxRenditions bounds the renditions of a run.
const MaxRenditions = 64

// Bounds of the target duration and of the part target.
const (
	MinTarget, MaxTarget = 2 * time.Second, 10 * time.Second
	MinPart, DefaultPart = 200 * time.Millisecond, 500 * time.Millisecond
)

// Field is the member "hls" of a rendition in a hang catalog. Its times are in ms.
type Field struct {
	Track    string `json:"track"`
	Duration int64  `json:"duration"` // the target duration

	// The draft does not have the other fields.

	Name     string `json:"name"` // of the rendition in URLs; it stays when a change of format replaces the media track
	Part     int64  `json:"part"`
	Shortest int64  `json:"shortest"` // a group that begins earlier in a segment does not end it
}

// Target is the target duration, which is whole seconds.
func (f Field) Target() time.Duration { return time.Duration(f.Duration) * time.Millisecond }

// PartTarget is the longest duration of a part.
func (f Field) PartTarget() time.Duration { return time.Duration(f.Part) * time.Millisecond }

// Valid reports whether servers can follow the index.
func (f Field) Valid() bool {
	return f.Track != "" && replay.ValidRun(f.Name) && // the same letters are safe in a URL
		f.Duration%1000 == 0 && f.Duration >= MinTarget.Milliseconds() && f.Duration <= MaxTarget.Milliseconds() &&
		f.Part >= MinPart.Milliseconds() && f.Part <= f.Duration && f.Shortest >= 0 && f.Shortest <= f.Duration
}

// Catalog is what HLS needs of the catalogs.
type Catalog struct {
	Run        string      // "" = none
	Renditions []Rendition // video, then audio; the first audio is the default
	// Former are the indexed renditions of a replay that have left its catalog, each with its last track.
	Former []Rendition
	// Others is the number of renditions that cannot be read, and Skipped says why.
	Others  int
	Skipped []error
	// Ended and Starts are from the catalog of a replay: whether the run has ended, and where the recording of each track begins.
	Ended  bool
	Starts map[string]time.Duration
	// HasAAC says that the replay has a transcoder's AAC of some of its audio.
	HasAAC bool
	// Events are the event timelines; of a replay, those that have a group.
	Events []catalog.DataTrack
	// NamedRun is the run that the documents name, for a caller that replaces Run.
	NamedRun string
}

// Rendition is an entry of a catalog.
type Rendition struct {
	Track
	Key                     string // in the catalog
	Codec                   string
	Width, Height, Channels int
	FrameRate               float64
	Captions                cea608.Channels
	HLS                     *Field // nil = none, or one without our fields
	// Native says that a hang catalog has the rendition in CMAF.
	Native bool
	// Skew is about how far the frames' timestamps are ahead of the times within them. The author of an index measures
	// it.
	Skew time.Duration
}

// DescribedSection is the member of a replay's hang catalog that lists the renditions of the archive's index, as [Described].
// It is absent if the publisher's own entries say all that HLS needs.
const DescribedSection = "hlsRenditions"

// Described is a rendition as the author of its index has found it.
type Described struct {
	Name      string          `json:"name"`
	Kind      string          `json:"kind"`
	Skew      int64           `json:"skewMs,omitempty"`
	Rendition json.RawMessage `json:"rendition"` // as in hang
}

// Describe returns the rendition for DescribedSection.
func (r Rendition) Describe() Described {
	kind := catalog.Audio
	if r.Video {
		kind = catalog.Video
	}
	return Described{r.Name, kind, r.Skew.Milliseconds(), catalog.Encode(map[string]any{
		"codec": r.Codec, "codedWidth": r.Width, "codedHeight": r.Height, "numberOfChannels": r.Channels, "framerate": r.FrameRate,
		"container": map[string]any{"init": r.Init}, "hls": r.HLS, "accessibility": r.Captions.Accessibility(),
	})}
}

// NewCatalog takes the renditions of catalogs, each with an init segment, and the reasons why others have none.
func NewCatalog(docs catalog.Documents, renditions []catalog.Rendition, skipped []error) Catalog {
	root := catalog.Fields(docs.Hang)
	recording := catalog.Fields(root["replay"])
	c := Catalog{Run: docs.Run(), Skipped: skipped, Ended: catalog.Get[bool](recording, "ended"), Starts: make(map[string]time.Duration)}
	if run := catalog.Get[string](recording, "run"); replay.ValidRun(run) {
		c.Run = run
	}
	c.HasAAC = catalog.Get[bool](recording, "aac")
	c.Events, c.NamedRun = eventTimelines(docs, root), c.Run
	skews := make(map[string]float64)
	if described := root.List(DescribedSection); recording != nil && described != nil {
		renditions, c.Skipped = nil, nil
		for _, o := range described {
			e := catalog.Entry{Name: catalog.Get[string](o, "name"), Kind: catalog.Get[string](o, "kind"), Hang: o["rendition"]}
			renditions, skews[e.Name] = append(renditions, e.Rendition()), catalog.Get[float64](o, "skewMs")
		}
	}
	for name, t := range catalog.Fields(recording["tracks"]) {
		start := catalog.Get[float64](catalog.Fields(t), "startMs")
		if skew := skews[name]; skew != 0 {
			const jitter = 1000 // such timestamps are often times of arrival
			start -= skew + jitter
		}
		c.Starts[name] = time.Duration(min(max(start, 0), 1000*maxSeconds)) * time.Millisecond
	}
	for _, from := range renditions[:min(len(renditions), MaxRenditions)] {
		if r, err := newRendition(from); err != nil {
			c.Skipped = append(c.Skipped, fmt.Errorf("track %q: %w", from.Name, err))
		} else {
			r.Native = docs.Hang != nil && from.Container == catalog.CMAF
			r.Skew = time.Duration(min(max(skews[r.Name], -1000*maxSeconds), 1000*maxSeconds)) * time.Millisecond
			c.Renditions = append(c.Renditions, r)
		}
	}
	c.Others, c.Former = len(c.Skipped), formerRenditions(catalog.Fields(recording["tracks"]), c.Renditions)
	return c
}

// eventTimelines returns Catalog.Events. root is the hang catalog.
func eventTimelines(docs catalog.Documents, root catalog.Object) []catalog.DataTrack {
	listed := catalog.Fields(root[catalog.DataField])
	if listed == nil && docs.MSF == nil {
		return nil
	}
	return slices.DeleteFunc(docs.DataTracks(), func(t catalog.DataTrack) bool {
		return t.EventType == "" || root["replay"] != nil && catalog.Fields(listed[t.Name])["timeline"] == nil
	})
}

// formerRenditions returns the renditions that the recorded tracks of a replay have, except those that are listed.
func formerRenditions(tracks catalog.Object, listed []Rendition) (former []Rendition) {
	starts := make(map[string]float64)
	for name, t := range tracks {
		starts[name] = catalog.Get[float64](catalog.Fields(t), "startMs")
	}
	known := make(map[string]bool)
	for _, r := range listed {
		if r.HLS != nil {
			known[r.HLS.Name] = true
		}
	}
	newestFirst := func(a, b string) int { return cmp.Or(cmp.Compare(starts[b], starts[a]), cmp.Compare(a, b)) }
	for _, name := range slices.SortedFunc(maps.Keys(starts), newestFirst) {
		t := catalog.Fields(tracks[name])
		r, err := newRendition(catalog.Entry{Name: name, Kind: catalog.Get[string](t, "kind"), Hang: t["rendition"]}.Rendition())
		if err == nil && r.HLS != nil && !known[r.HLS.Name] && len(known) < MaxRenditions {
			known[r.HLS.Name], former = true, append(former, r)
		}
	}
	return former
}

func newRendition(from catalog.Rendition) (r Rendition, err error) {
	if len(from.Init) > maxInit {
		return r, fmt.Errorf("an init segment of more than %d bytes", maxInit)
	}
	init, err := cmaf.ParseInit(from.Init)
	if err != nil {
		return r, err
	}
	r = Rendition{
		Track: Track{Name: from.Name, Video: from.Video, Timescale: init.Timescale, Init: from.Init},
		Key:   from.Key, Codec: from.Codec, Width: from.Width, Height: from.Height, Channels: from.Channels, FrameRate: from.FrameRate,
		Captions: from.Captions,
	}
	var f Field
	if json.Unmarshal(from.HLS, &f) == nil && f.Valid() { // the draft: a field that cannot be read counts as absent
		r.HLS = &f
	}
	return r, nil
}

// ParseCatalog reads a whole hang catalog whose tracks have init segments, as those with an index do.
func ParseCatalog(b []byte) (Catalog, error) {
	doc, err := catalog.Apply(CatalogTrack, nil, 0, b, catalog.MaxSize)
	if err != nil {
		return Catalog{}, fmt.Errorf("read catalog: %w", err)
	}
	docs := catalog.Documents{Hang: doc}
	return NewCatalog(docs, docs.Renditions(), nil), nil
}

// Indexed reports whether the catalog names a run and an index.
func (c Catalog) Indexed() bool {
	return c.Run != "" && slices.ContainsFunc(c.Renditions, func(r Rendition) bool { return r.HLS != nil })
}

// CheckTarget says what is wrong with a setting for the target duration.
func CheckTarget(d time.Duration) error {
	if d != 0 && (d < MinTarget || d > MaxTarget || d%time.Second != 0) {
		return fmt.Errorf("want whole seconds from %v to %v, or 0", MinTarget, MaxTarget)
	}
	return nil
}

// CheckPart says what is wrong with a setting for the part target.
func CheckPart(d time.Duration) error {
	if d != 0 && (d < MinPart || d > MinTarget) {
		return fmt.Errorf("want %v to %v", MinPart, MinTarget)
	}
	return nil
}
