package agentdocs

import (
	"encoding/json"
	"fmt"
	"hash/crc32"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/token"
)

// RecordingRules returns the rules for an archive that has a revision of them; only the revision if that is the newest. Archives
// of 0.3.0 do not ask for owners.
func (t *Snapshot) RecordingRules(has string, withOwners bool) apitypes.RecordingRules {
	limits, sum := t.limits()
	rules := apitypes.RecordingRules{Rev: fmt.Sprintf("%d-%08x", t.Revisions.Routes, sum)} // not that of the scopes, which each kick changes
	if withOwners {
		rules.Rev += "-owners"
	}
	if rules.Rev == has {
		return rules
	}
	if rules.Accounts = limits; withOwners {
		rules.Owners = t.owners()
		return rules
	}
	for _, r := range t.streams() {
		if r.Record {
			rules.Streams = append(rules.Streams, token.Join(r.Scope, r.Namespace))
		}
	}
	return rules
}

func (t *Snapshot) owners() *apitypes.Owners {
	o := &apitypes.Owners{Rev: t.Revisions.Routes, Streams: make(map[string]apitypes.Owner, len(t.streams())), Handovers: make(map[string]apitypes.Handover)}
	for _, r := range t.streams() {
		o.Streams[token.Join(r.Scope, r.Namespace)] = apitypes.Owner{ID: r.Stream, Record: r.Record, Since: r.RecordSince, Opened: r.PublicSince}
	}
	for _, h := range t.Handovers {
		o.Handovers[token.Join(h.Scope, h.Namespace)] = apitypes.Handover{At: h.At, Pending: h.Pending}
	}
	return o
}

// recordingLimits returns the limits of accounts, also of deleted ones, and a checksum of them.
func (t *Snapshot) recordingLimits() (map[string]apitypes.Retention, uint32) {
	limits := make(map[string]apitypes.Retention)
	for _, accounts := range []map[string]store.Retention{t.Deleted, t.Retention} {
		for scope, r := range accounts {
			if r != (store.Retention{}) {
				limits[scope] = apitypes.Retention{MaxBytes: r.Bytes, MaxAgeS: r.AgeSeconds}
			}
		}
	}
	encoded, _ := json.Marshal(limits) // numbers always encode, and keys are sorted
	return limits, crc32.ChecksumIEEE(encoded)
}

// RetentionChecksum changes with the limits that accounts have on their recordings.
func (t *Snapshot) RetentionChecksum() uint32 {
	_, sum := t.limits()
	return sum
}
