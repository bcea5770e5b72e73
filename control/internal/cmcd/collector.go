package cmcd

import (
	"container/list"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/netip"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/playback"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/share"
)

const (
	// maxSessions is shared among accounts. A session takes about 1 kB.
	maxSessions = 200_000
	// maxAnonymousSessions is the same for the sessions that anybody can begin.
	maxAnonymousSessions = 200_000
	// silence is after how long without a report a session is forgotten. Timers of hidden pages fire once a minute.
	silence = 3 * time.Minute
)

// MaxAssumed is for how long after its last request [Collector.Flush] takes a player to be in the same state. Players report
// changes at once, so one that has been silent for longer than the usual interval may be gone.
const MaxAssumed = 10 * time.Second

// What one viewer may send in a second, and ten times as much at once.
const (
	requestsPerViewer = 5
	sessionsPerViewer = 1
)

// How much watching makes a period for the figures of a region.
const (
	firstPeriod = 20 * time.Second
	laterPeriod = 50 * time.Second // so that it stays within the minute that a period may have
)

// The reasons for which [Collector.Add] refuses reports.
var (
	ErrRate = errors.New("too many reports from this viewer or address")
	ErrFull = errors.New("too many players of this account report at once")
)

// Sender says whose reports these are. The API has verified all of it.
type Sender struct {
	Scope, Stream  string
	Token, Subject string // the id of the token, and its subject; "" = the stream is public, and the sender has no token
	Address        netip.Addr
}

// Config says where a [Collector] delivers. It calls the functions while it is locked.
type Config struct {
	// Record takes the new samples of a session.
	Record func(now time.Time, scope, stream string, s evidence.Series)
	// Tally takes a first frame or a period for the figures of a region. If it returns false, no relay lists the sender's
	// session yet, and it is offered the same again later.
	Tally func(now time.Time, from Sender, r playback.Report) bool
	// SessionsPerAddress is how many sessions without a token one address may begin in a second; 0 = any.
	SessionsPerAddress float64
}

// Collector holds the sessions that report. It is safe for concurrent use.
type Collector struct {
	cfg           Config
	requests      *access.Limiter[viewer]
	viewerStarts  *access.Limiter[viewer]
	addressStarts *access.AddressLimiter

	mu            sync.Mutex // guards the following fields
	sessions      map[key]*entry
	viewers       map[viewer]int // how many sessions each has
	pending       map[*entry]struct{}
	byAge         list.List // of *entry, the one that has been silent for longest first
	room          *share.Pool[*entry]
	anonymousRoom *share.Pool[*entry]
}

type viewer struct{ stream, subject string }

type key struct {
	viewer
	sid string
}

type entry struct {
	session
	key     key
	from    Sender
	heard   time.Time
	element *list.Element

	recordedStartup, talliedStartup bool
	period                          playback.Report // not yet tallied
	talliedPeriod                   bool
}

// NewCollector returns a collector without sessions.
func NewCollector(cfg Config) *Collector {
	return &Collector{
		cfg:           cfg,
		requests:      access.NewLimiter[viewer](requestsPerViewer),
		viewerStarts:  access.NewLimiter[viewer](sessionsPerViewer),
		addressStarts: access.NewAddressLimiter(cfg.SessionsPerAddress),
		sessions:      make(map[key]*entry),
		viewers:       make(map[viewer]int),
		pending:       make(map[*entry]struct{}),
		room:          share.New[*entry](maxSessions),
		anonymousRoom: share.New[*entry](maxAnonymousSessions),
	}
}

// Add takes the result of [Parse].
func (c *Collector) Add(now time.Time, from Sender, reports []Report) error {
	k := key{viewer{from.Stream, from.Subject}, reports[0].Session}
	if from.Token == "" {
		k.subject = TokenlessSubject(k.sid)
	}
	if !c.requests.Allow(k.viewer, now) {
		return ErrRate
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	e, err := c.entryLocked(now, k, from)
	if err != nil {
		return err
	}
	if e.add(now, reports) == 0 {
		return nil
	}
	e.from, e.heard = from, now
	c.byAge.MoveToBack(e.element)
	c.deliverLocked(now, e)
	return nil
}

// entryLocked finds or begins a session. At the limit, only the sessions of a larger account give way.
func (c *Collector) entryLocked(now time.Time, k key, from Sender) (*entry, error) {
	if e := c.sessions[k]; e != nil {
		return e, nil
	}
	if !c.viewerStarts.Allow(k.viewer, now) || from.Token == "" && !c.addressStarts.Allow(from.Address, now) {
		return nil, ErrRate
	}
	e := &entry{key: k, from: from, heard: now}
	evicted, ok := c.roomOf(e).Take(from.Scope, e, 1)
	if !ok {
		return nil, ErrFull
	}
	for _, other := range evicted {
		c.forgetLocked(other)
	}
	c.sessions[k] = e
	c.viewers[k.viewer]++
	e.element = c.byAge.PushBack(e)
	return e, nil
}

func (c *Collector) roomOf(e *entry) *share.Pool[*entry] {
	if tokenid.Anonymous(e.key.subject) {
		return c.anonymousRoom
	}
	return c.room
}

func (c *Collector) forgetLocked(e *entry) {
	delete(c.sessions, e.key)
	delete(c.pending, e)
	c.byAge.Remove(e.element)
	c.roomOf(e).Release(e)
	c.viewers[e.key.viewer]--
	if c.viewers[e.key.viewer] == 0 {
		delete(c.viewers, e.key.viewer)
	}
}

// Advance delivers what has waited long enough, and forgets silent sessions. Call it every second.
func (c *Collector) Advance(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for e := range c.pending {
		c.deliverLocked(now, e)
	}
	for c.byAge.Len() > 0 {
		e := c.byAge.Front().Value.(*entry)
		if now.Sub(e.heard) < silence {
			return
		}
		c.forgetLocked(e)
	}
}

// Flush delivers what only the sessions know, as before the program ends. The next process starts each at its next report.
func (c *Collector) Flush(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.sessions {
		e.order.expire()
		c.deliverLocked(now, e)
		if now.Sub(e.heard) > MaxAssumed {
			continue
		}
		if samples := e.carryOn(now.UnixMilli()); len(samples) > 0 {
			c.cfg.Record(now, e.from.Scope, e.from.Stream, e.series(samples, false))
		}
	}
}

// Follows reports whether a player of a viewer with a token has reported lately.
func (c *Collector) Follows(stream, subject string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.viewers[viewer{stream, subject}] > 0
}

// deliverLocked passes on what is new of a session.
func (c *Collector) deliverLocked(now time.Time, e *entry) {
	hadQuit := e.last.State == quit
	samples := e.take(now)
	if e.pending() {
		c.pending[e] = struct{}{}
	} else {
		delete(c.pending, e)
	}
	ended := e.last.State == quit && !hadQuit
	if len(samples) > 0 || ended || e.startupMs > 0 && !e.recordedStartup {
		e.recordedStartup = e.startupMs > 0
		c.cfg.Record(now, e.from.Scope, e.from.Stream, e.series(samples, ended))
	}
	if e.from.Token != "" && !e.last.HLS { // the region of a viewer is that of its relay
		c.tallyLocked(now, e, samples)
	}
}

func (e *entry) series(samples []evidence.Sample, ended bool) evidence.Series {
	id := sha256.Sum256([]byte(e.key.stream + "\n" + e.key.subject + "\n" + e.key.sid))
	s := evidence.Series{
		ID: "player-" + hex.EncodeToString(id[:12]), Observer: evidence.Player, Token: e.from.Token, Subject: e.key.subject,
		Transport: "moq", StartupMs: e.startupMs, Ended: ended,
	}
	if e.last.HLS {
		s.Transport = "hls"
	}
	for _, sample := range samples {
		s.Add(sample)
	}
	s.Compact(evidence.MaxSamples)
	return s
}

// tallyLocked adds samples to the session's period, and offers what is due to the figures of its region.
func (c *Collector) tallyLocked(now time.Time, e *entry, samples []evidence.Sample) {
	if e.startupMs > 0 && !e.talliedStartup {
		e.talliedStartup = c.cfg.Tally(now, e.from, playback.Report{FirstFrame: milliseconds(e.startupMs)})
	}
	for _, s := range samples {
		e.period.Watched += milliseconds(s.LengthMs())
		e.period.Stalled += milliseconds(s.StalledMs)
		e.period.Stalls += int(s.Stalls)
	}
	due := firstPeriod
	if e.talliedPeriod {
		due = laterPeriod
	}
	if e.period.Watched >= due && c.cfg.Tally(now, e.from, e.period) {
		e.period, e.talliedPeriod = playback.Report{}, true
	}
}

func milliseconds(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
