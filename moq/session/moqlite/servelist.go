package moqlite

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// serveList answers TRACKS, or the same request of our extension, until the broadcast ends.
func (s *Session) serveList(ctx context.Context, q *request) error {
	var m lite07.Tracks
	var err error
	if s.v >= lite.V07 {
		m, err = lite07.DecodeTracks(q.body)
	} else {
		m.Broadcast, err = wire.ParsePath(string(q.body))
	}
	if err != nil {
		return peering.Violated("%w", err)
	}
	ctx, leave := s.untilClosed(ctx, q)
	defer leave()
	b, suffix, err := s.find(ctx, m.Broadcast)
	if err = cmp.Or(err, checkIdentity(b, m.Identity)); err == nil && suffix != "" {
		err = moq.ErrNotFound // whoever announces a prefix has no list for the paths below
	}
	if err == nil {
		defer s.peer.Reading(m.Broadcast, func() { q.reject(moq.ErrUnroutable) })()
		l := &servedList{b: b, told: make(map[lite07.Listed]lite07.TrackInfo), release: func() {}}
		err = l.run(ctx, func(answers []byte) error { return s.send(q, q.class, answers) })
	}
	if err != nil {
		q.reject(err)
		return nil
	}
	closeAfterMessage(q)
	return nil
}

// servedList follows the tracks of a broadcast for the peer. It passes on the list of the broadcast's source. If that has none,
// it lists the tracks that this process knows.
type servedList struct {
	b       *moq.Broadcast
	source  moq.Source // nil for a broadcast of this process
	list    *trackList // of source; nil = it has none
	release func()

	told   map[lite07.Listed]lite07.TrackInfo
	synced bool
}

func (l *servedList) run(ctx context.Context, send func([]byte) error) error {
	defer func() { l.release() }()
	for {
		known, changed := l.b.Tracks()
		if changed != nil {
			l.follow()
		}
		state, listChanged := l.state(known)
		if state.failed() {
			return state.err
		}
		if answers := l.appendChanges(nil, state); len(answers) > 0 {
			if err := send(answers); err != nil {
				return err
			}
		}
		if state.err != nil && !state.lost() || changed == nil && (l.list == nil || state.err != nil) {
			return nil
		}
		select {
		case <-changed:
		case <-listChanged:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// follow changes to the list of the source that serves the broadcast now.
func (l *servedList) follow() {
	var source moq.Source
	for source = range l.b.Sources(moq.TrackKey{}, 0) {
		break
	}
	if source == l.source {
		return
	}
	l.release()
	l.source, l.list, l.release = source, nil, func() {}
	if u, ok := source.(*upstream); ok {
		l.list, l.release = u.listTracks()
	}
}

// state returns what the peer should know. A track that is here keeps the info with which it is served.
func (l *servedList) state(known map[string]moq.ListedTrack) (state listState, changed <-chan struct{}) {
	if l.list != nil {
		state, changed = l.list.snapshot()
	} else {
		state = listState{tracks: make(map[lite07.Listed]moq.ListedTrack), synced: true}
		for name, info := range l.told {
			if l.source != nil { // a track that nobody reads is forgotten here, and still exists
				state.tracks[name] = moq.ListedTrack{Info: modelInfo(info)}
			}
		}
	}
	for name, here := range known {
		key := lite07.Listed{Name: name}
		if t, listed := state.tracks[key]; l.list == nil {
			state.tracks[key] = here
		} else if listed {
			state.tracks[key] = moq.ListedTrack{Info: here.Info, Finished: t.Finished}
		}
	}
	return state, changed
}

// appendChanges appends the messages that lead from what the peer has been told to a state.
func (l *servedList) appendChanges(b []byte, state listState) []byte {
	for _, name := range sortedNames(l.told) {
		if t, listed := state.tracks[name]; t.Finished || !listed && state.synced {
			delete(l.told, name)
			b = lite07.TracksRemove{Listed: name, Finished: t.Finished}.Append(b)
		}
	}
	for _, name := range sortedNames(state.tracks) {
		if _, told := l.told[name]; !told && !state.tracks[name].Finished && len(l.told) < maxListed && utf8.ValidString(name.Name) {
			l.told[name] = info07(state.tracks[name].Info)
			b = lite07.TracksAdd{Listed: name, Info: l.told[name]}.Append(b)
		}
	}
	if state.synced && !l.synced {
		l.synced = true
		b = lite07.TracksSynced{}.Append(b)
	}
	return b
}

func sortedNames[V any](tracks map[lite07.Listed]V) []lite07.Listed {
	return slices.SortedFunc(maps.Keys(tracks), func(a, b lite07.Listed) int { return strings.Compare(a.Name, b.Name) })
}
