package sessionlog

import (
	"encoding/json"
	"time"

	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
	"github.com/moqmesh/moqmesh/moq/wire"
)

type (
	// Record describes a session that has ended, or in the [OpenFile] a session or link so far. Its fields are those of a line
	// of the log, see docs/reference/agent.md.
	Record = usagerecord.Record
	// Metered is what a relay found out while a session or link was open.
	Metered = usagerecord.Metered
	// Reading has the counters of a session at one moment.
	Reading = usagerecord.Reading
	// Kind is what a session was for.
	Kind = usagerecord.Kind
)

// MaxHours is the most readings in a record.
const MaxHours = usagerecord.MaxHours

// The kinds of sessions.
const (
	Viewer    = usagerecord.Viewer
	Publisher = usagerecord.Publisher
	Peer      = usagerecord.Peer // another relay
	// Link is what the sessions that the relay dialled to one peer have carried for the account in Scope. It is in the
	// OpenFile, and in the log once the relay has started again.
	Link = usagerecord.Link
)

// MaxLine is the longest line of a session log, in bytes.
const MaxLine = 16 << 10

// maxText bounds each text of a record, in bytes: some come from tokens.
const maxText = 256

// lineOf is the record as it stands in the log.
func lineOf(r Record) []byte {
	for _, s := range []*string{&r.ID, &r.Scope, &r.TokenID, &r.Subject, &r.Transport, &r.Proto, &r.Address, &r.Reason} {
		*s = wire.CutText(*s, maxText)
	}
	b, err := json.Marshal(r)
	if err != nil { // a time outside of the years 0 to 9999
		r.At, r.Started, r.DurationSeconds, r.Metered = time.Time{}, time.Time{}, 0, nil
		b, _ = json.Marshal(r)
	}
	return append(b, '\n')
}
