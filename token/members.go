package token

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// MemberKeyPrefix begins the kid of a key in [ScopeFile.Members], so that it cannot stand in for any other key.
const MemberKeyPrefix = "member-"

// VerifyMember verifies a token that a relay has signed with its own key.
func (f *ScopeFile) VerifyMember(now time.Time, token string) (Claims, error) {
	kid, err := KeyID(token)
	if err != nil {
		return Claims{}, err
	}
	key := f.Members[kid]
	if key == nil {
		return Claims{}, refuse(UnknownKey, "no member has the key %q", kid)
	}
	c, err := (&KeySet{keys: []*Key{key}}).Verify(now, token)
	if err == nil && !c.Cluster {
		return Claims{}, refuse(OutOfScope, "the key of a member signs only cluster tokens")
	}
	return c, err
}

func parseMembers(objects []json.RawMessage) (keys map[string]*Key, err error) {
	if len(objects) > 0 {
		keys = make(map[string]*Key, len(objects))
	}
	for i, object := range objects {
		k, err := parsePublicJWK(object)
		if errors.Is(err, errUnsupported) {
			continue
		} else if err != nil {
			return nil, fmt.Errorf("member %d: %w", i+1, err)
		}
		keys[k.id] = k
	}
	return keys, nil
}

func encodeMembers(keys map[string]*Key) (objects []json.RawMessage, err error) {
	for _, kid := range slices.Sorted(maps.Keys(keys)) {
		public, err := keys[kid].Public()
		if err != nil {
			return nil, err
		}
		objects = append(objects, public.JSON())
	}
	return objects, nil
}

// MemberReplay lets members carry the replays of a stream, because viewers there may rewind it.
type MemberReplay struct {
	Stream string `json:"stream"` // its id
	// Anonymous limits members to what anonymous viewers may watch; see [Account.PublicRecordings].
	Anonymous bool `json:"anonymous,omitempty"`
	// AlsoAnonymous: there are anonymous viewers at members beside those with tickets.
	AlsoAnonymous bool `json:"also_anonymous,omitempty"`
}
