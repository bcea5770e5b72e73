//go:build e2e

package access

import (
	"slices"
	"strings"
	"time"
)

// The judge. It follows docs/tasks/streams.md and docs/tasks/paid-events.md, and imports nothing of the product.

type account struct {
	scope, key         string
	suspended, deleted bool
	seatRules
	streams    []*stream
	tokens     []*credential
	shows      []*show
	handedOver []string // names at which streams were created or deleted
}

type stream struct {
	id, name                        string
	account                         *account
	public, record, rewind, deleted bool
	wasPublic                       bool // at any time
	transcode                       bool
	seatRules
	hls    string    // hls_access
	opened time.Time // when it was last made public; zero = it has not been private before
}

// seatRules are settings of a stream or an account.
type seatRules struct {
	limited   bool // seats, or max_viewers
	oneViewer bool // one_viewer_per_seat
	shared    bool // shared_seats
}

// credential is a token.
type credential struct {
	jwt, id                    string
	stream                     *stream
	publisher, rewinds, closed bool
	expires                    time.Time
	ends                       time.Time // zero = it can be renewed without end
	seat                       string    // the id of its first token
	anonymous                  bool
	outdated                   bool      // its stream's recordings have been opened, closed or offered since it was issued
	from                       time.Time // when its first token was issued
	all                        bool      // it names all recordings
	lost                       bool      // it was issued after the backup that the store has been restored from
}

// show is what one publisher has sent under one name.
type show struct {
	name, run string
	by        *credential
	stopped   bool
	hasEvent  map[bool]bool   // the API has added one to it, by whether its stream was public
	recorded  bool            // a run of it has to exist
	runs      map[string]bool // that were ever listed; false = deleted on purpose

	madeInPrivate bool // and not opened since
	closed        bool // by its owner
	wasOpened     bool // by its owner, at any time

	began, ended time.Time     // on the air; ended is zero while it is
	cutOff       bool          // it has ended without its publisher's doing
	lastPrivate  uint64        // one past the last group that it has sent in private
	standby      time.Duration // for how long it was sent before it came on the air
	nearPrivate  bool          // it was on the air while its stream was private, so a recording may count as private
}

func atOrBelow(name, parent string) bool {
	return name == parent || strings.HasPrefix(name, parent+"/")
}

// owner: "A name belongs to the deepest stream at or above it."
func (a *account) owner(name string) (deepest *stream) {
	for _, s := range a.streams {
		if !s.deleted && !a.deleted && atOrBelow(name, s.name) && (deepest == nil || len(s.name) > len(deepest.name)) {
			deepest = s
		}
	}
	return deepest
}

func (c *credential) valid() bool {
	a := c.stream.account
	return !c.closed && !c.stream.deleted && !a.deleted && !a.suspended && time.Now().Before(c.expires)
}

// reaches: "A stream's token opens the names that belong to that stream, and no others."
func (c *credential) reaches(a *account, name string) bool {
	return c.valid() && a.owner(name) == c.stream
}

func (c *credential) publishes(a *account, name string) bool {
	return c.publisher && c.reaches(a, name)
}

func (s *show) stream() *stream { return s.by.stream }

func (s *show) live() bool { return !s.stopped && s.by.publishes(s.stream().account, s.name) }

func (c *credential) watches(s *show) bool {
	return !c.publisher && s.live() && c.reaches(s.stream().account, s.name)
}

// adapts: "Only the broadcast with the stream's own name is transcoded. Whoever may watch it may watch its renditions."
func (c *credential) adapts(s *show) bool {
	return c.watches(s) && s.stream().transcode && s.name == s.stream().name
}

// getsEvent: "One call adds an event to the broadcast with the stream's own name. Whoever may watch the stream at that moment gets
// it." public says whether the stream was.
func (c *credential) getsEvent(s *show, public bool) bool {
	return c.watches(s) && s.name == s.stream().name && (public || !c.anonymous)
}

func (c *credential) getsHLS() bool { return c.stream.offersHLS() }

// offersHLS: "Unless the stream has seats, or is private and has one_viewer_per_seat, its own or its account's."
func (s *stream) offersHLS() bool {
	limited := s.limited || !s.public && (s.oneViewer || s.account.oneViewer)
	return s.hls == "always" || s.hls == "unless_limited" && !limited
}

// hasOneViewerPerSeat: "A seat is for one viewer wherever seats or max_viewers limits them, unless that stream or account has
// shared_seats. Elsewhere, ask for it with one_viewer_per_seat on either."
func (s *stream) hasOneViewerPerSeat() bool {
	return slices.ContainsFunc([]seatRules{s.seatRules, s.account.seatRules}, func(r seatRules) bool { return r.oneViewer || r.limited && !r.shared })
}

// downloads: "A recording belongs to the stream that had its name when it began." "A recording keeps the access that it was made
// under until its owner opens it." "A link or ticket rewinds only shows that are live while it is valid." "Narrower settings apply
// to tokens in use."
func (c *credential) downloads(s *show, run string) bool {
	rewinds := c.all || c.rewinds && c.stream.rewind && c.mayMeet(s)
	if c.anonymous {
		rewinds = c.stream.rewind && !s.madeInPrivate && !s.closed
	}
	return c.valid() && rewinds && c.stream == s.stream() && s.runs[run]
}

// mayMeet reports whether a show can have been live since a ticket was issued. "A run continues the timeline if it comes on the air
// within a minute of the previous run's last frame." One that was cut off can return for 30 s.
func (c *credential) mayMeet(s *show) bool {
	const maxBreak, patience = 75 * time.Second, 40 * time.Second
	end := s.ended
	for _, next := range s.stream().account.shows {
		if next.stream() != s.stream() || next.name != s.name || next.began.Before(s.began) || next.began.Sub(end) > maxBreak && next != s {
			continue
		}
		if next.ended.IsZero() {
			return true
		}
		end = next.ended
		if next.cutOff {
			end = end.Add(patience)
		}
	}
	return !end.Before(c.from.Truncate(time.Second))
}

// mayLack reports whether the manual allows a token to get less of a show's recordings than downloads says.
func (c *credential) mayLack(s *show) bool {
	if c.anonymous {
		return c.outdated || s.nearPrivate
	}
	const slack = 3 * time.Second // between the last frame and the end of its publisher
	return !c.all && (c.lost || !s.ended.IsZero() && s.ended.Sub(c.from) < slack)
}

// justOpened reports whether anonymous viewers may have to wait for a show, because caches may still have what was sent in private.
func (s *show) justOpened() bool {
	const longest = 100 * time.Second // for a thumbnail
	opened := s.stream().opened
	return !opened.IsZero() && (s.began.Before(opened.Add(longest)) || time.Since(opened) < longest)
}

// replays: "Relays and HLS servers serve it only while that stream still has the name."
func (c *credential) replays(s *show, run string) bool {
	return c.downloads(s, run) && c.reaches(s.stream().account, s.name)
}

// held: "Nobody rewinds a name until the handover is complete."
func (a *account) held(name string) bool {
	return slices.ContainsFunc(a.handedOver, func(at string) bool { return atOrBelow(name, at) })
}

// advance: "The stream that a name belongs to decides whether it is recorded."
func (a *account) advance() {
	for _, s := range a.shows {
		s.recorded = s.recorded || s.live() && s.stream().record
		if !s.live() && s.ended.IsZero() {
			s.ended, s.cutOff = time.Now(), true
		}
		if s.live() && !s.stream().public {
			s.nearPrivate, s.madeInPrivate = true, s.madeInPrivate || s.stream().record
		}
	}
}

// erase deletes the recordings of the shows that an order names.
func (a *account) erase(named func(*show) bool) {
	for _, s := range a.shows {
		if named(s) {
			s.nearPrivate = s.nearPrivate || s.closed
			s.recorded, s.madeInPrivate, s.closed = false, false, false
			for run := range s.runs {
				s.runs[run] = false
			}
		}
	}
}

// needsNoToken: "A public stream's live HLS address needs no token, unless it has seats."
func (s *stream) needsNoToken() bool { return s.public && !s.limited && s.offersHLS() }

// lasting: "It opens the broadcast that has the stream's own name, live."
func (s *show) lasting() bool {
	return s.live() && s.stream().needsNoToken() && s.name == s.stream().name
}

// clips: "The account's key gets a clip of any of its recordings."
func (s *show) clips(run string) bool {
	a := s.stream().account
	return s.runs[run] && !a.suspended && !a.deleted
}
