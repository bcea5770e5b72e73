package store

import (
	"encoding/json"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// maxManifest bounds the files run.json, track.json and chunks.index.
const maxManifest = 64 << 20

// runManifest is the content of run.json. Times are in milliseconds since 1970.
type runManifest struct {
	Broadcast string         `json:"broadcast"` // escaped, because a name need not be UTF-8
	Started   int64          `json:"started"`
	Ended     bool           `json:"ended"`
	Publisher uint64         `json:"publisher,string"`
	Zero      *time.Duration `json:"zero_ns,omitempty"` // see Run.Zero; nil = it follows from the tracks
	Catalogs  Catalogs       `json:"catalogs"`
	Tracks    []string       `json:"tracks,omitempty"` // their folders, so that a missing one is noticed
	Provenance

	LastFrame int64 `json:"last_frame,omitempty"` // see Run.LastMedia; set when the run ends

	Aired    int64           `json:"aired,omitempty"` // when it last came on the air
	Timeline string          `json:"timeline,omitempty"`
	Spans    []timeline.Span `json:"spans,omitempty"`
	Follows  []timeline.Span `json:"follows,omitempty"` // see Run.Follow
}

// Catalogs are the newest catalogs of a run; nil = it has none of that kind.
type Catalogs struct {
	Hang json.RawMessage `json:"hang,omitempty"`
	MSF  json.RawMessage `json:"msf,omitempty"`
}

// trackManifest is the content of track.json.
type trackManifest struct {
	Name      string   `json:"name"` // escaped
	Priority  uint8    `json:"priority"`
	MaxAge    int64    `json:"max_age_ns"`
	Timescale uint64   `json:"timescale"`
	Timed     bool     `json:"numbered_by_time,omitempty"`
	Ended     bool     `json:"ended"`
	Formats   []Format `json:"formats,omitempty"`
	Gaps      []Gap    `json:"gaps,omitempty"`
	Declares  bool     `json:"declares,omitempty"` // its publisher has declared unused numbers
	Pages     []*page  `json:"pages"`
}

// Format is what the catalogs said about a track, from one group on. It outlives the chunks of the catalogs.
type Format struct {
	From uint64          `json:"from"`
	Kind string          `json:"kind"`           // "video", "audio", or "" for other tracks
	Hang json.RawMessage `json:"hang,omitempty"` // its rendition in a hang catalog
	MSF  json.RawMessage `json:"msf,omitempty"`  // its entry in an MSF catalog
}

// Gap is a range of groups that are missing or cut, both ends included.
type Gap struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
}

// manifest is the file of a run or track, which is written again after changes.
type manifest struct {
	key    string
	run    *Run
	saving semaphore
	dirty  atomic.Bool
}

// save writes the file if it is dirty. encode returns its content.
func (m *manifest) save(s *Store, encode func() ([]byte, error)) error {
	if m.run.twin != nil {
		return nil
	}
	m.saving.acquire()
	defer m.saving.release()
	return m.run.writing(func() error { return m.write(s, encode) })
}

func (m *manifest) write(s *Store, encode func() ([]byte, error)) error {
	if !m.dirty.Swap(false) {
		return nil
	}
	data, err := encode()
	if err == nil {
		err = s.files.replace(m.key, data)
	}
	if err != nil {
		m.dirty.Store(true)
		return s.writeFailed(err)
	}
	s.upload(upload{key: m.key, run: m.run})
	return nil
}

func (s *Store) readManifest(key string, into any) error {
	data, err := s.files.readLocal(key, 0, maxManifest)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, into); err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	return nil
}

func (s *Store) writeManifest(key string, content any) error {
	data, err := json.Marshal(content)
	if err != nil {
		return err
	}
	return s.files.replace(key, data)
}
