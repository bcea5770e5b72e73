package moqlite

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"sync"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// maxListed is how many tracks of a broadcast a list can have.
const maxListed = 4096

// trackList is the peer's list of a broadcast's tracks. All who ask for it share one request.
type trackList struct {
	users  int // guarded by upstream.mu
	cancel context.CancelFunc

	mu      sync.Mutex // guards what follows
	state   listState
	changed gate.Gate
}

// listState is a list at one time.
type listState struct {
	tracks map[lite07.Listed]moq.ListedTrack // finished ones stay while there is room
	synced bool                              // it is complete
	err    error                             // why it has ended; io.EOF = with the broadcast
}

// listTracks returns the peer's list, or nil if it has none. The caller calls release.
func (u *upstream) listTracks() (l *trackList, release func()) {
	if u.s.v < lite.V07 && !u.s.carriesDetails() {
		return nil, func() {}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.list == nil {
		u.list = u.startList()
	}
	l = u.list
	l.users++
	return l, func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		l.users--
		if l.users == 0 {
			l.cancel()
			u.list = nil
		}
	}
}

func (u *upstream) startList() *trackList {
	l := &trackList{state: listState{tracks: make(map[lite07.Listed]moq.ListedTrack)}}
	ctx, cancel := context.WithCancel(u.s.peer.Conn.Context())
	l.cancel = cancel
	end := func(err error) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.state.err = egress.ModelError(err)
		l.changed.Open()
	}
	if !u.s.peer.Work.Begin(func(context.Context) { end(u.readList(ctx, l)) }) {
		end(moq.ErrClosed)
	}
	return l
}

// readList requests the list, and applies the answers until they end.
func (u *upstream) readList(ctx context.Context, l *trackList) error {
	s := u.s
	kind, body := lite07.StreamTracks, lite07.Tracks{Target: u.track07(moq.TrackKey{}).Target}.Append
	if s.v < lite.V07 {
		kind, body = streamListTracks, func(b []byte) []byte { return s.v.Encoding().AppendString(b, u.path) }
	}
	stream, err := s.request(ctx, kind, core.ClassSubscribe, body)
	if err != nil {
		return err
	}
	defer cancelStream(stream)
	defer context.AfterFunc(ctx, func() { cancelStream(stream) })()
	for r := bufio.NewReaderSize(countReads{stream, s, core.ClassTrackInfo}, 256); ; {
		m, err := lite07.ReadList(r)
		if err != nil {
			return err
		}
		if !l.apply(m) {
			s.peer.Counters().Limited.Over(core.LimitOther)
			return fmt.Errorf("more than %d tracks: %w", maxListed, errTooMany)
		}
	}
}

// apply returns false if the list is full.
func (l *trackList) apply(m lite07.Message) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	defer l.changed.Open()
	tracks := l.state.tracks
	switch m := m.(type) {
	case lite07.TracksAdd:
		if len(tracks) == maxListed {
			maps.DeleteFunc(tracks, func(_ lite07.Listed, t moq.ListedTrack) bool { return t.Finished })
		}
		tracks[m.Listed] = moq.ListedTrack{Info: modelInfo(m.Info)}
	case lite07.TracksRemove:
		if _, listed := tracks[m.Listed]; listed && m.Finished {
			tracks[m.Listed] = moq.ListedTrack{Finished: true}
		} else {
			delete(tracks, m.Listed)
		}
	case lite07.TracksSynced:
		l.state.synced = true
	}
	return len(tracks) <= maxListed
}

// snapshot returns the list, and a channel that is closed when it changes.
func (l *trackList) snapshot() (listState, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	state := l.state
	state.tracks = maps.Clone(state.tracks)
	return state, l.changed.Next()
}

// lost reports whether the list has ended with its route, so that another route can continue it.
func (s listState) lost() bool {
	return errors.Is(s.err, moq.ErrClosed) || errors.Is(s.err, moq.ErrGoingAway) || errors.Is(s.err, moq.ErrUnroutable)
}

// failed reports whether the list has ended with an error that another route would not change.
func (s listState) failed() bool { return s.err != nil && !errors.Is(s.err, io.EOF) && !s.lost() }
