package catalog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// MaxSize bounds a catalog, in bytes. That of a replay, which also lists past tracks, can have MaxReplaySize.
const MaxSize, MaxReplaySize = 1 << 20, 16 << 20

// maxDepth is how deep into a catalog we look. Each level parses its content again.
const maxDepth = 8

var errGrown = fmt.Errorf("it has grown beyond %d bytes", MaxSize)

// Apply returns the compact form of a catalog after a frame of its track, which may have limit bytes. The first frame of a group
// is a whole document. In hang, later ones are merge patches (RFC 7396); in MSF, a delta update says that it is one.
func Apply(track string, doc []byte, index int, frame []byte, limit int) (next json.RawMessage, err error) {
	if len(frame) > limit {
		return nil, fmt.Errorf("it has %d bytes, and at most %d are read", len(frame), limit)
	}
	fields := Fields(frame)
	if fields == nil || !json.Valid(frame) {
		return nil, errors.New("it is not a JSON object")
	}
	switch {
	case track == MSFTrack && (Get[bool](fields, "deltaUpdate") || bytes.HasPrefix(fields["deltaUpdate"], []byte("[")) && fields["tracks"] == nil):
		next, err = applyDelta(Fields(doc), fields)
	case track == HangTrack && index > 0:
		next = merge(doc, frame, maxDepth)
	default:
		return Encode(json.RawMessage(frame)), nil
	}
	if len(next) > limit {
		return nil, errGrown
	}
	return next, err
}

func merge(target, patch json.RawMessage, depth int) json.RawMessage {
	changes := Fields(patch)
	if changes == nil || depth == 0 {
		return patch
	}
	merged := Object{}
	maps.Copy(merged, Fields(target))
	for key, change := range changes {
		if string(change) == "null" {
			delete(merged, key)
		} else {
			merged[key] = merge(merged[key], change, depth-1)
		}
	}
	return Encode(merged)
}

// applyDelta applies a delta update of MSF. Draft 00 has a field for each operation, and later drafts a list of operations.
func applyDelta(root, delta Object) (json.RawMessage, error) {
	if root == nil {
		return nil, errors.New("a delta update precedes the catalog")
	}
	operations := []Object{{"op": Encode("add"), "tracks": root["tracks"]}}
	for _, op := range []string{"add", "clone", "remove"} {
		operations = append(operations, Object{"op": Encode(op), "tracks": delta[op+"Tracks"]})
	}
	list := trackList{tracks: []Object{}, places: make(map[string]int)}
	for _, operation := range append(operations, delta.List("deltaUpdate")...) {
		op := Get[string](operation, "op")
		for _, t := range operation.List("tracks") {
			if err := list.apply(op, t); err != nil {
				return nil, err
			}
		}
	}
	root["tracks"] = Encode(slices.DeleteFunc(list.tracks, func(t Object) bool { return t == nil }))
	if added := initData(delta); len(added) > 0 {
		kept := slices.DeleteFunc(root.List("initDataList"), func(o Object) bool { return added[Get[string](o, "id")] != nil })
		root["initDataList"] = Encode(append(kept, delta.List("initDataList")...))
	}
	for _, key := range []string{"generatedAt", "isComplete"} {
		if delta[key] != nil {
			root[key] = delta[key]
		}
	}
	return Encode(root), nil
}

// trackList is the tracks of an MSF catalog during an update.
type trackList struct {
	tracks []Object       // nil = removed
	places map[string]int // by name
	copied int            // bytes
}

func (l *trackList) apply(op string, t Object) error {
	name := Get[string](t, "name")
	switch op {
	case "add":
	case "remove":
		t = nil
	case "clone", "update":
		parent := cmp.Or(Get[string](t, "parentName"), name)
		i, ok := l.places[parent]
		if !ok || l.tracks[i] == nil {
			return fmt.Errorf("a delta update refers to the unknown track %.60q", parent)
		}
		if l.copied += l.tracks[i].size(); l.copied > MaxSize {
			return errGrown
		}
		merged := maps.Clone(l.tracks[i])
		maps.Copy(merged, t)
		delete(merged, "parentName")
		delete(merged, "parentNamespace")
		t, name = merged, cmp.Or(name, parent)
	default:
		return fmt.Errorf("a delta update has the unknown operation %.60q", op)
	}
	if i, ok := l.places[name]; ok {
		l.tracks[i] = t
	} else {
		l.places[name], l.tracks = len(l.tracks), append(l.tracks, t)
	}
	return nil
}

// Cost is how long a reader waits before it applies a frame. Even the smallest update has the whole document parsed and written, so
// a stream of them to a large catalog must not come as fast as its publisher likes.
func Cost(doc, frame []byte) time.Duration {
	const free = 16 << 10
	return time.Duration(max(len(doc)-len(frame)-free, 0)) * time.Microsecond
}
