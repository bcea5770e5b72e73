package source

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// Config describes a source.
type Config[T any] struct {
	// Locations are file paths, file:// URLs without a host, or one http(s) URL. Several files are read and parsed
	// together, so that a certificate and its key change in one step.
	Locations []string
	// Parse converts the contents, one for each location in order, into a value. It owns the slices. Its errors appear
	// in logs and in Status, so they must not contain secrets.
	Parse func(docs [][]byte) (T, error)
	// Period is the interval between checks. Zero means 30 s.
	Period time.Duration
	// PeriodOf returns a shorter interval that a value asks for, or 0 if it does not. It must not be negative. Nil means
	// that no value does.
	PeriodOf func(T) time.Duration
	// MaxBytes is the maximum size of each file or body. Zero means 1 MiB.
	MaxBytes int64
	// Timeout limits an HTTP request including its body. Zero means 5 s.
	Timeout time.Duration
	// MaxAge limits the lifetime of HTTP responses. Zero means one hour.
	MaxAge time.Duration
	// Client makes the HTTP requests. If it has a redirect policy, that is used. Nil means http.DefaultClient.
	Client *http.Client
	// Header is sent with each HTTP request.
	Header http.Header
	// Log receives the messages in Lines. Nil means discard.
	Log *slog.Logger
	// Lines are the log messages; all have defaults.
	Lines Lines
}

// One adapts the parser of a single document to Config.Parse.
func One[T any](parse func(doc []byte) (T, error)) func(docs [][]byte) (T, error) {
	return func(docs [][]byte) (T, error) { return parse(docs[0]) }
}

// Source holds the last valid value of its locations. It is safe for concurrent use.
type Source[T any] struct {
	cfg      Config[T]
	from     string // for logs, without query and credentials
	reader   reader
	watch    *watch
	failures throttle.Lines // limits repeated log lines

	value  atomic.Pointer[T]
	checks atomic.Uint64 // completed checks
	busy   chan struct{} // held during a check; its holder owns reader, good and bad
	good   verdict
	bad    verdict

	mu      sync.Mutex // guards the following fields
	changed gate.Gate
	status  Status
	// unwatched: the failure of the watcher has been logged.
	unwatched bool
}

// verdict is the parser's result for one content.
type verdict struct {
	seen bool
	sum  [sha256.Size]byte
	err  error
}

// New validates cfg. It reads nothing yet.
func New[T any](cfg Config[T]) (*Source[T], error) {
	if cfg.Parse == nil {
		return nil, errors.New("source without a parser")
	}
	at, err := parseLocations(cfg.Locations)
	if err != nil {
		return nil, err
	}
	cfg.Period = cmp.Or(cfg.Period, 30*time.Second)
	cfg.MaxBytes = cmp.Or(cfg.MaxBytes, 1<<20)
	cfg.Timeout = cmp.Or(cfg.Timeout, 5*time.Second)
	cfg.MaxAge = cmp.Or(cfg.MaxAge, time.Hour)
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	cfg.Client = cmp.Or(cfg.Client, http.DefaultClient)
	cfg.Lines = cfg.Lines.orDefault()
	s := &Source[T]{
		cfg:      cfg,
		from:     at.shown,
		busy:     make(chan struct{}, 1),
		status:   Status{From: at.shown, Every: cfg.Period},
		watch:    newWatch(at.files),
		failures: throttle.Lines{Every: 10 * time.Minute},
	}
	s.reader = s.newReader(at)
	return s, nil
}

func (s *Source[T]) newReader(at locations) reader {
	if at.url == "" {
		return files{paths: at.files, hidden: at.hidden, max: s.cfg.MaxBytes}
	}
	address := NewAddress(at.url, s.cfg.Client, s.cfg.MaxBytes)
	address.header = s.cfg.Header
	return &fetcher{
		at:      address,
		timeout: s.cfg.Timeout, floor: s.cfg.Period, ceiling: s.cfg.MaxAge,
		log: s.cfg.Log.With("source", s.from),
	}
}

// Get returns the last valid value, or the zero value before the first one. It never blocks.
func (s *Source[T]) Get() T {
	if v := s.value.Load(); v != nil {
		return *v
	}
	var none T
	return none
}

// Current checks the locations and returns the value then in use. The error says why that differs from their content.
// If an older value stays in use, this is logged as by Run.
func (s *Source[T]) Current(ctx context.Context) (T, error) {
	err := s.Load(ctx)
	if err != nil && ctx.Err() == nil && s.value.Load() != nil {
		s.logFailure(err)
	}
	return s.Get(), err
}

// Changed returns a channel that is closed when a new value is published. Call it before Get, so that no value is
// missed.
func (s *Source[T]) Changed() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changed.Next()
}

// Load checks the locations now. It returns nil if the value matches their content, otherwise why not, or the cause of
// ctx. Concurrent calls wait for each other; those that waited for an HTTP request share its result.
func (s *Source[T]) Load(ctx context.Context) error {
	before := s.checks.Load()
	select {
	case s.busy <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-s.busy }()
	if s.reader.shares() && s.checks.Load() != before {
		return s.Status().Err
	}
	return s.check(ctx)
}

// Lines are the log messages of a source, in terms that operators know. Location and error are attributes. Run logs
// failures; Load returns them.
type Lines struct {
	// Reloading (info) is logged before new content is parsed, unless it is the first. Empty means not logged.
	Reloading string
	// Reloaded (info) is logged when a new value has replaced an older one. Empty means "source reloaded".
	Reloaded string
	// Unreadable (warn) is logged when the locations could not be read. Empty means "source unreadable; keeping the
	// last good value".
	Unreadable string
	// Refused (warn) is logged when the parser rejected the content. Empty means "source content refused; keeping the
	// last good value".
	Refused string
	// RefusedFor returns a message to use instead of Refused for an error of the parser; nil or "" = Refused.
	RefusedFor func(err error) string
	// Unwatched (warn) is logged when file notifications do not work. Empty means "source cannot be watched; polling
	// instead".
	Unwatched string
}

func (l Lines) orDefault() Lines {
	return Lines{
		Reloading:  l.Reloading,
		Reloaded:   cmp.Or(l.Reloaded, "source reloaded"),
		Unreadable: cmp.Or(l.Unreadable, "source unreadable; keeping the last good value"),
		Refused:    cmp.Or(l.Refused, "source content refused; keeping the last good value"),
		RefusedFor: l.RefusedFor,
		Unwatched:  cmp.Or(l.Unwatched, "source cannot be watched; polling instead"),
	}
}

// refused returns the message for content that the parser rejected.
func (l Lines) refused(err error) string {
	if l.RefusedFor == nil {
		return l.Refused
	}
	return cmp.Or(l.RefusedFor(err), l.Refused)
}
