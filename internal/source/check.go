package source

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/text"
)

// reader reads the documents of a source. It is used by one goroutine at a time.
type reader interface {
	// read returns one document for each location, within the size limit, or none if the answer is cached.
	read(ctx context.Context) (answer, error)
	// refuse drops cached documents, because the parser has rejected them.
	refuse()
	// shares reports whether callers that waited for a read may use its result.
	shares() bool
}

// answer is the result of a read.
type answer struct {
	docs   [][]byte
	cached bool          // still fresh, so there was no request; the last documents were valid
	every  time.Duration // time until the next request; zero = the period
}

// refusal means that the parser has rejected the content.
type refusal struct {
	from string
	err  error
}

func (r *refusal) Error() string { return fmt.Sprintf("parse %s: %v", r.from, r.err) }
func (r *refusal) Unwrap() error { return r.err }

// check reads the locations once and updates the value. The caller must hold busy.
func (s *Source[T]) check(ctx context.Context) error {
	a, err := s.reader.read(ctx)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx) // the caller gave up, which says nothing about the source
	}
	defer s.checks.Add(1)
	if err != nil {
		return s.fail(fmt.Errorf("read %s: %w", s.from, err))
	}
	if a.cached {
		s.confirm(a)
		return nil
	}
	for i, doc := range a.docs {
		a.docs[i] = text.Decode(doc) // as saved by editors; binary data stays as it is
	}
	switch sum := digest(a.docs); {
	case s.good.seen && s.good.sum == sum:
		s.confirm(a)
		return nil
	case s.bad.seen && s.bad.sum == sum:
		s.reader.refuse()
		return s.fail(s.bad.err)
	default:
		return s.adopt(a, sum)
	}
}

// adopt parses content that differs from the current value and from the content rejected last.
func (s *Source[T]) adopt(a answer, sum [sha256.Size]byte) error {
	first := !s.good.seen
	if !first && s.cfg.Lines.Reloading != "" {
		s.cfg.Log.Info(s.cfg.Lines.Reloading, "source", s.from)
	}
	v, err := s.cfg.Parse(a.docs)
	if err != nil {
		s.bad = verdict{seen: true, sum: sum, err: &refusal{s.from, err}}
		s.reader.refuse()
		return s.fail(s.bad.err)
	}
	s.good, s.bad = verdict{seen: true, sum: sum}, verdict{}
	s.value.Store(&v)
	s.confirm(a)
	s.announce()
	if !first {
		s.cfg.Log.Info(s.cfg.Lines.Reloaded, "source", s.from)
	}
	return nil
}

// confirm records that the locations contain the current value.
func (s *Source[T]) confirm(a answer) {
	s.mu.Lock()
	recovered := s.status.confirm(time.Now(), a, s.cfg.Period)
	s.mu.Unlock()
	s.failures.Clear("")
	if recovered {
		s.cfg.Log.Info("source readable again", "source", s.from)
	}
}

// fail records why the value could not be updated, and returns that.
func (s *Source[T]) fail(err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.fail(time.Now(), err)
	return err
}

// announce notifies callers that wait for a new value.
func (s *Source[T]) announce() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.Changes++
	s.status.Loaded = time.Now()
	s.changed.Open()
}

// digest returns a hash of all documents. It includes their lengths, so that moving a byte from one to the next changes
// it.
func digest(docs [][]byte) (sum [sha256.Size]byte) {
	h := sha256.New()
	var length [8]byte
	for _, doc := range docs {
		binary.BigEndian.PutUint64(length[:], uint64(len(doc)))
		h.Write(length[:])
		h.Write(doc)
	}
	h.Sum(sum[:0])
	return sum
}
