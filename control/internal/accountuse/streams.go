package accountuse

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// Listed is a stream in a list.
type Listed struct {
	onair.Status
	Public    bool
	Record    bool // it should be recorded
	Recording bool // an archive is recording it
	Copies    int  // relays with viewers
	Verdict   apitypes.Verdict
	Place     apitypes.Place
	Warnings  []evidence.EncoderWarning
}

// Faulty reports whether the stream is live and has a fault now.
func (s Listed) Faulty() bool { return s.Live && s.Verdict == apitypes.VerdictFault }

// Warned reports whether the stream is live and there is a warning about its encoder.
func (s Listed) Warned() bool { return s.Live && len(s.Warnings) > 0 }

// urgency is 0 for the streams that operators should see first.
func (s Listed) urgency() int {
	switch {
	case s.Faulty():
		return 0
	case s.Unrecorded:
		return 1
	case s.Live:
		return 2
	}
	return 3
}

// Activity has the streams that are live or watched.
type Activity struct {
	At time.Time
	// Copies and Fewest are as in [apitypes.Copies].
	Copies, Fewest int
	Streams        []Listed // those with a fault first, then the live ones, each by their viewers
	ids            map[string]bool
}

// NewActivity keeps and orders streams.
func NewActivity(at time.Time, streams []Listed) *Activity {
	slices.SortFunc(streams, func(a, b Listed) int {
		return cmp.Or(a.urgency()-b.urgency(), cmp.Compare(b.Viewers, a.Viewers), strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Stream, b.Stream))
	})
	ids := make(map[string]bool, len(streams))
	for _, s := range streams {
		ids[s.Stream] = true
	}
	return &Activity{At: at, Streams: streams, ids: ids}
}

// Has reports whether a stream is live or watched.
func (a *Activity) Has(stream string) bool { return a.ids[stream] }

// StreamSearch selects streams.
type StreamSearch struct {
	Text        string // a part of the name or the id of a stream or its account, in any case
	Idle        bool   // also those that are not live
	Skip, Limit int
}

// maxTroubled is how many streams [Streams.Troubled] has at most.
const maxTroubled = 5

// Streams is a page of streams. Its counts, except Found, are of all that the reader may see.
type Streams struct {
	At             time.Time
	Rows           []Listed
	Found          int
	All            int
	Live, Faulty   int
	Viewers        int64
	Copies, Fewest int // of the whole fleet; 0 for an account
	// Troubled has the first live streams with a fault or a warning, and MoreTroubled counts the others.
	Troubled     []Listed
	MoreTroubled int64
}

// addTroubled lists or counts a stream.
func (p *Streams) addTroubled(s Listed) {
	if len(p.Troubled) < maxTroubled {
		p.Troubled = append(p.Troubled, s)
	} else {
		p.MoreTroubled++
	}
}

// FindStreams returns a page of the streams that match. names are those of accounts, by scope.
func FindStreams(all iter.Seq[Listed], names map[string]string, search StreamSearch) *Streams {
	page, text := new(Streams), strings.ToLower(search.Text)
	has := func(name string) bool { return strings.Contains(strings.ToLower(name), text) }
	for s := range all {
		page.All++
		page.Viewers += s.Viewers
		if s.Live {
			page.Live++
		}
		if s.Faulty() {
			page.Faulty++
		}
		if s.Faulty() || s.Warned() {
			page.addTroubled(s)
		}
		if !s.Live && !search.Idle {
			continue
		}
		if text != "" && !has(s.Namespace) && !has(s.Stream) && !has(s.Scope) && !has(names[s.Scope]) {
			continue
		}
		page.Found++
		if page.Found > search.Skip && len(page.Rows) < search.Limit {
			page.Rows = append(page.Rows, s)
		}
	}
	return page
}

// Audience is a stream with its history.
type Audience struct {
	Listed
	At             time.Time
	Minutes, Hours []onair.Point
	Relays         map[string]int // its viewers at each; nil for an account
}

// ViewerSearch selects the viewers of a stream.
type ViewerSearch struct {
	Subject string // the beginning of a name, in any case of ASCII letters
	Faulty  bool   // only those who had a fault
	After   string // [Viewers.Next] of the page before
	Limit   int
}

// Viewers is a page of the viewers of a stream, the last seen first.
type Viewers struct {
	Rows []apitypes.Viewer
	Next string // "" = this is the last page
}

// Link lets one viewer watch a stream.
type Link struct {
	apitypes.Stream
	Token, Subject string
	Ends           time.Time
}

// Title is what the watch page says about a stream.
type Title struct {
	Name   string
	Poster string // address of a thumbnail that needs no token; "" = none
}
