package clip

import (
	"fmt"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
)

// Hole is a span of a track that was recorded, but cannot be read.
type Hole struct {
	Kind     string        // video or audio
	From, To time.Duration // positions
}

// Missing lists the holes of a clip. It is the error of Cut unless the request allows for them.
type Missing []Hole

// add appends a hole, or extends the last one.
func (m Missing) add(h Hole) Missing {
	if n := len(m); n > 0 && m[n-1].Kind == h.Kind && m[n-1].To >= h.From {
		m[n-1].To = h.To
		return m
	}
	return append(m, h)
}

// Spans names the first holes in seconds, such as "video 30-60, audio 0-29.952".
func (m Missing) Spans() string {
	const listed = 4
	var spans []string
	for _, h := range m[:min(len(m), listed)] {
		spans = append(spans, fmt.Sprintf("%s %.12g-%.12g", h.Kind, h.From.Round(time.Millisecond).Seconds(), h.To.Round(time.Millisecond).Seconds()))
	}
	if len(m) > listed {
		spans = append(spans, fmt.Sprintf("%d more", len(m)-listed))
	}
	return strings.Join(spans, ", ")
}

func (m Missing) Error() string {
	return "these seconds were recorded, but are missing or damaged in the archive: " + m.Spans()
}

// Unwrap returns [store.ErrUnreadable].
func (Missing) Unwrap() error { return store.ErrUnreadable }
