package store

import (
	"maps"
	"time"
)

// notesFile has what the recorder must know after a restart about runs that are not there.
const notesFile = "archive.notes"

// Provenance says whose a run is, and what may be added to it. It is part of run.json.
type Provenance struct {
	Owner Owner `json:"owner,omitzero"`
	// Source is the id that the publisher gave the run, if that differs.
	Source string `json:"source,omitempty"`
	// Paused: recording was switched off.
	Paused bool `json:"paused,omitempty"`
	// Resumed is when recording last began in the middle of the broadcast, in milliseconds since 1970; 0 = never. Floors has the
	// first group of each track since then. Nothing below it is fetched.
	Resumed int64             `json:"resumed,omitempty"`
	Floors  map[string]uint64 `json:"floors,omitempty"`
}

// Owner is the stream or account that a run belongs to, as the control API names it. The zero value is unknown.
type Owner struct {
	ID    string `json:"id,omitempty"`
	Rev   uint64 `json:"rev,omitempty"`   // of the rules when the run began
	Began int64  `json:"began,omitempty"` // by the API's clock; 0 = the API has not confirmed ID
}

// Started returns when the run began.
func (r *Run) Started() time.Time { return time.UnixMilli(r.started) }

// Provenance returns the run's, whose map must not be changed.
func (r *Run) Provenance() Provenance { return r.snapshot().Provenance }

// EditProvenance changes the provenance and stores it. After an error the change holds, and is stored later.
func (r *Run) EditProvenance(edit func(*Provenance)) error {
	r.update(func() {
		floors := make(map[string]uint64)
		maps.Copy(floors, r.state.Floors)
		r.state.Floors = floors
		edit(&r.state.Provenance)
	})
	return r.Save()
}

// SaveNotes keeps a document for the next process.
func (s *Store) SaveNotes(doc []byte) error { return s.writeFailed(s.files.replace(notesFile, doc)) }

// Notes returns what SaveNotes was given last, or fs.ErrNotExist.
func (s *Store) Notes() ([]byte, error) { return s.files.readLocal(notesFile, 0, maxManifest) }
