package server

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/live"
	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/recorded"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/handover"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/token"
)

// This file starts, finds and removes the streams and recordings that are being served.

// served is a live stream or a recording.
type served interface {
	Common() *presentation.Base
	Sweep(now time.Time)
	Close(cause error)
	Check() error
}

// runKey names a recording.
type runKey struct{ broadcast, run string }

func (k runKey) path() string { return replay.Path(k.broadcast, k.run) }

func (s *Service) all() (all []served) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, streams := range s.streams {
		for _, st := range streams {
			all = append(all, st)
		}
	}
	for _, recordings := range s.recordings {
		for _, r := range recordings {
			all = append(all, r)
		}
	}
	return all
}

// openStream returns the stream that has the run of a request, and starts it if need be.
func (s *Service) openStream(ctx context.Context, q message.Request) (*live.Stream, error) {
	st, err := s.findStream(q)
	if err != nil {
		return nil, err
	}
	return st, st.AwaitRun(ctx, q)
}

// findStream returns the stream with the run of a request, or else the one that is on the air. Of two that go on, the
// older is taken, so that viewers keep their numbers; of two that have ended, the newer.
func (s *Service) findStream(q message.Request) (*live.Stream, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, message.ErrStopped
	}
	var found *live.Stream
	best := live.Unsuited
	for _, st := range s.streams[q.Broadcast] {
		if rank := st.Rank(q); (rank > best || rank == best && rank == live.NamedEnded) && st.Admit(q.Stream) {
			found, best = st, rank
		}
	}
	if found != nil {
		found.Touch()
		return found, nil
	}
	base, slot, err := s.newBase(q, q.Broadcast)
	if err != nil {
		return nil, err
	}
	st := s.newStream(base)
	s.serveLocked(st, slot)
	return st, nil
}

func (s *Service) newStream(base *presentation.Base) *live.Stream {
	return live.New(base, live.Indexing{Own: s.ownsIndex, Target: s.cfg.Index.Target, Part: s.cfg.Index.Part})
}

// ownsIndex reports whether this server may cut and number by itself. Each of several would serve other bytes under one URL.
func (s *Service) ownsIndex() bool {
	return s.cfg.Index.Own && (s.cfg.Index.Chosen || !s.several.Load())
}

// serveLocked starts a stream, and keeps it until it has stopped.
func (s *Service) serveLocked(st *live.Stream, slot *quota.Lease) {
	s.streams[st.Broadcast] = append(s.streams[st.Broadcast], st)
	s.host.Working.Go(func() {
		st.Serve()
		s.supersede(st)
		<-st.Ctx.Done()
		cause := context.Cause(st.Ctx)
		s.reportFault(st, cause)
		s.retire(st, slot, cause)
		remove(&s.mu, s.streams, st.Broadcast, st)
	})
}

// findRecording returns the recording of the run of a request, and starts it if need be.
func (s *Service) findRecording(q message.Request) (*recorded.Recording, error) {
	key := runKey{q.Broadcast, q.Run}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, message.ErrStopped
	}
	for _, r := range s.recordings[key] {
		if !r.Stopped() && r.Admit(q.Stream) {
			r.Touch()
			return r, nil
		}
	}
	base, slot, err := s.newBase(q, key.path())
	if err != nil {
		return nil, err
	}
	r := recorded.New(base, key.run)
	s.recordings[key] = append(s.recordings[key], r)
	s.host.Working.Go(func() {
		r.Serve()
		cause := context.Cause(r.Ctx)
		s.retire(r, slot, cause)
		if message.Interrupted(cause) { // requests begin it anew; see reappears
			time.Sleep(upstream.ReannounceTime)
		} else {
			s.reportFault(r, cause)
		}
		remove(&s.mu, s.recordings, key, r)
	})
	return r, nil
}

// newBase admits a presentation of what the relays announce at a path.
func (s *Service) newBase(q message.Request, path string) (*presentation.Base, *quota.Lease, error) {
	if _, err := s.host.LookUp(path); err != nil { // nobody is evicted for a broadcast that does not exist
		return nil, nil, err
	}
	return s.admit(q.Broadcast, path, q.Stream)
}

// admit takes one of the slots for a presentation; see [presentation.Host.NewBase].
func (s *Service) admit(broadcast, path, owner string) (*presentation.Base, *quota.Lease, error) {
	base := s.host.NewBase(broadcast, path, owner)
	slot := s.slots.Lease(share.Account(broadcast), func() { base.Stop(message.ErrFull) })
	if !slot.Take(1) {
		base.Stop(message.ErrFull)
		base.CloseLocked(message.ErrFull) // nobody else has it
		return nil, nil, message.ErrFull
	}
	return base, slot, nil
}

// reportFault logs why a presentation has stopped, if its source is to blame.
func (s *Service) reportFault(p served, cause error) {
	if message.StatusOf(cause) == http.StatusBadGateway {
		p.Common().Warn("source", "broadcast cannot be served", "err", cause)
	}
}

// retire frees a presentation that has stopped.
func (s *Service) retire(p served, slot *quota.Lease, cause error) {
	slot.Release()
	settled := p.Common().Settled()
	if settled && errors.Is(cause, message.ErrFull) {
		s.evicted()
		p.Common().Warn("evicted", "broadcast evicted", "cure", cureFull)
	}
	p.Close(cause)
	if settled {
		s.host.Cache.Expire(time.Now())
	}
}

const cureFull = "raise limits.broadcasts or limits.memory, or add a server"

func (s *Service) evicted() { s.counts.evicted.Add(1) }

// supersede stops earlier streams with the run of one that has ended. A broadcast that is still announced after its end
// starts one for each viewer who comes.
func (s *Service) supersede(ended *live.Stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	run := ended.Status().Run
	for _, st := range s.streams[ended.Broadcast] {
		if other := st.Status(); st != ended && other.Ended && other.Run == run && !ended.Stopped() {
			st.Stop(message.ErrStopped)
		}
	}
}

// remove takes a value out of the list of a key, in a map that mu guards.
func remove[K, V comparable](mu *sync.Mutex, lists map[K][]V, key K, gone V) {
	mu.Lock()
	defer mu.Unlock()
	lists[key] = slices.DeleteFunc(lists[key], func(v V) bool { return v == gone })
	if len(lists[key]) == 0 {
		delete(lists, key)
	}
}

// handOver keeps the next owner of a name from continuing the live playlists of the former one.
func (s *Service) handOver(previous, file *token.ScopeFile) {
	handover.Each(previous, file, func(stream string, opens time.Time, owns func(string) bool) {
		passes := func(broadcast string) bool { return wire.HasPathPrefix(broadcast, stream) && owns(broadcast) }
		for _, p := range s.all() {
			if st, ok := p.(*live.Stream); ok {
				st.HandOver(opens, passes)
			}
		}
	})
}
