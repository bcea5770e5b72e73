package timeline

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Every replay sends its timeline again at each takeover, so [Track] has only the newest spans. This file divides the earlier ones into
// pages, each of which is a track that readers ask for when they need it.

const (
	// maxPages bounds the pages that a version names; the oldest are left out.
	maxPages = 100
	// MaxRunSpans bounds the spans that a run keeps.
	MaxRunSpans = 1000
)

// Page stands for the spans whose numbers, divided by [MaxSpans], give its own. They are all closed once a version names it.
type Page struct {
	Number   int           `json:"number"`
	Position time.Duration `json:"position_ns"` // of its first span
}

// Track returns the name of the track whose [Timeline] has the spans of the page.
func (p Page) Track() string { return Track + "." + strconv.Itoa(p.Number) }

// Has reports whether a span belongs to the page.
func (p Page) Has(s Span) bool { return s.Number/MaxSpans == p.Number }

// ParsePage returns the page that a track is for, without its position.
func ParsePage(track string) (p Page, ok bool) {
	number, err := strconv.Atoi(strings.TrimPrefix(track, Track+"."))
	p.Number = number
	return p, err == nil && number >= 0 && p.Track() == track
}

// Encode returns the version of [Track] for the replay of a run. t.Spans may be any number.
func (t Timeline) Encode(run string) ([]byte, error) {
	unlisted := t.Spans[:max(len(t.Spans)-MaxSpans, 0)]
	t.Spans = append([]Span{}, t.Spans[len(unlisted):]...)
	for _, s := range unlisted {
		if n := len(t.Pages); n == 0 || !t.Pages[n-1].Has(s) {
			t.Pages = append(t.Pages, Page{s.Number / MaxSpans, s.Position})
		}
		if s.Run == run {
			t.Own = append(t.Own, s)
		}
	}
	t.Pages, t.Own = t.Pages[max(len(t.Pages)-maxPages, 0):], t.Own[max(len(t.Own)-MaxRunSpans, 0):]
	for {
		doc, err := json.Marshal(t)
		if err != nil || len(doc) <= maxDocument || len(t.Own) == 0 {
			return doc, err
		}
		t.Own = t.Own[len(t.Own)/2+1:]
	}
}

// PageAt returns the page that has a position, or the first page; ok is false if the listed spans have it, or there is no page.
func (t Timeline) PageAt(position time.Duration) (p Page, ok bool) {
	if len(t.Pages) == 0 || len(t.Spans) == 0 || position >= t.Spans[0].Position {
		return p, false
	}
	for _, p = range slices.Backward(t.Pages) {
		if p.Position <= position {
			break
		}
	}
	return p, true
}
