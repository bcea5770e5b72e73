package token

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// ScopeFile is what a control API tells each relay of its fleet, in a file that the
// agent beside the relay keeps: which keys sign tokens, which accounts there are, which of
// their tokens are closed, and where one stream ends and another begins.
//
//	{"rev":3,"keys":[{"kty":"EC",…}],"scopes":{"tn_x":{"closed":{"<jti>":1800000000}}}}
//
// It is not changed once a relay uses it. The zero value takes no token.
type ScopeFile struct {
	Rev    uint64 // grows with each change; 0 = never written
	Keys   []*Key // public keys with distinct kids
	Scopes map[string]Account
	// Restored is set for a while after the API's store was restored from a backup.
	Restored *Restore
	// Members has the public keys of the relays that have joined the fleet, by kid.
	Members map[string]*Key
	// ClosedKept is [Account.Closed] for the tokens with which operators download the recordings of deleted accounts.
	ClosedKept map[string]int64
}

// Restore closes the tokens of the streams that a backup lacks.
type Restore struct {
	At int64 `json:"at"` // Unix seconds; tokens from then on are not affected
	// Streams has, for each stream that exists, what the ids of its tokens have before their
	// dot; sorted.
	Streams []string `json:"streams"`
}

// Account is one scope: everything below one path, such as "tn_x".
type Account struct {
	// Closed holds the ids of tokens that are refused though they would still hold, and
	// when each expires in Unix seconds: from then on it need not be here. An entry that
	// ends with its only dot stands for all ids that begin with it.
	Closed map[string]int64 `json:"closed,omitempty"`
	// Nested holds the names of the streams that lie below another one, relative to the scope
	// and sorted. A token for a stream above such a name reaches nothing at or below it.
	Nested []string `json:"nested,omitempty"`
	// Exact takes the place of a list of nested streams that is too long: a token for a
	// stream then reaches no broadcast below it.
	Exact bool `json:"exact,omitempty"`
	// Held holds names, likewise, that have just passed to another stream; "" stands for all.
	// A token for a stream at or above such a name reaches no replay at or below it.
	Held []string `json:"held,omitempty"`
	// Handovers has the names that have just changed owners, also those that no token reaches,
	// and when the new owner can first have a token, in Unix milliseconds; "" stands for all.
	// Broadcasts that began there earlier must not be served from a cache.
	Handovers map[string]int64 `json:"handovers,omitempty"`
	// PublicRecordings has the sorted ids of the only recordings that anonymous viewers of a stream may watch, by the id of
	// the stream. The key "" stands for all streams that have no entry.
	PublicRecordings map[string][]string `json:"public_recordings,omitempty"`
	// MemberReplays has the streams whose replays the relays in [ScopeFile.Members] may carry, by name.
	MemberReplays map[string]MemberReplay `json:"member_replays,omitempty"`
	// OneViewer: each seat of all the account's streams is for one viewer.
	OneViewer bool `json:"one_viewer,omitempty"`
	// Streams has the facts about streams that narrow what their tokens say, by id. Most streams need no entry.
	Streams map[string]Stream `json:"streams,omitempty"`
	// MaxBroadcasts is how many broadcasts the account may publish at one relay; nil = the relay's default.
	MaxBroadcasts *int64 `json:"max_broadcasts,omitempty"`
	// MaxPublishBPS is how many bits per second its publishers together may send to one relay; nil = no limit.
	MaxPublishBPS *int64 `json:"max_publish_bps,omitempty"`
}

// Stream is what decides about the viewers of one stream, together with their tokens.
type Stream struct {
	// OneViewer: each seat is for one viewer.
	OneViewer bool `json:"one_viewer,omitempty"`
	// ClosedFrom, ClosedUntil and ClosedToAnonymous stand in for ids that [Account.Closed] lacks. They close the tokens that were issued
	// from one time up to another, in Unix seconds, and those of anonymous viewers.
	ClosedFrom        int64 `json:"closed_from,omitempty"`
	ClosedUntil       int64 `json:"closed_until,omitempty"`
	ClosedToAnonymous bool  `json:"closed_to_anonymous,omitempty"`
	// Rewind: its viewers may rewind without a grant of their own.
	Rewind bool `json:"rewind,omitempty"`
	// Aired has the recordings of the shows that were live while one of its tickets was valid, by id, and when each show was
	// last live, in Unix milliseconds; 0 = it is live now.
	Aired map[string]int64 `json:"aired,omitempty"`
	// Named has the ids of the recordings of each show that a ticket names, by the id of its timeline.
	Named map[string][]string `json:"named,omitempty"`
	// AllNamed: a ticket names all its recordings.
	AllNamed bool `json:"all_named,omitempty"`
}

// MaxScopeFile is the longest scope file that is read, in bytes.
const MaxScopeFile = 8 << 20

type scopeFileJSON struct {
	Rev      uint64             `json:"rev"`
	Keys     []json.RawMessage  `json:"keys"`
	Scopes   map[string]Account `json:"scopes"`
	Restored *Restore           `json:"restored,omitempty"`
	Members  []json.RawMessage  `json:"members,omitempty"`

	ClosedKept map[string]int64 `json:"closed_kept,omitempty"`
}

// ParseScopeFile reads a scope file. Members that it does not know are ignored, so that
// a relay reads what a newer API says; keys of a kind that we do not have are left out.
func ParseScopeFile(data []byte) (*ScopeFile, error) {
	f, err := parseScopeFile(data)
	if err != nil {
		return nil, fmt.Errorf("read scope file: %w", err)
	}
	return f, nil
}

func parseScopeFile(data []byte) (*ScopeFile, error) {
	if len(data) > MaxScopeFile {
		return nil, fmt.Errorf("longer than %d bytes", MaxScopeFile)
	}
	var in scopeFileJSON
	if err := json.Unmarshal(data, &in); err != nil {
		return nil, err
	}
	if in.Rev == 0 {
		return nil, errors.New("no rev")
	}
	f := &ScopeFile{Rev: in.Rev, Scopes: in.Scopes, Restored: in.Restored, ClosedKept: in.ClosedKept}
	if f.Restored != nil {
		slices.Sort(f.Restored.Streams)
	}
	for _, account := range f.Scopes {
		slices.Sort(account.Nested)
		slices.Sort(account.Held)
		for _, ids := range account.PublicRecordings {
			slices.Sort(ids)
		}
	}
	for i, object := range in.Keys {
		k, err := parsePublicJWK(object)
		if errors.Is(err, errUnsupported) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("key %d: %w", i+1, err)
		}
		f.Keys = append(f.Keys, k)
	}
	var err error
	if f.Members, err = parseMembers(in.Members); err != nil {
		return nil, err
	}
	return f, f.check()
}

func parsePublicJWK(object []byte) (*Key, error) {
	k, err := parseJWK(object)
	if err != nil {
		return nil, err
	}
	return k.Public()
}

func (f *ScopeFile) check() error {
	if len(f.Keys) > MaxKeys {
		return fmt.Errorf("more than %d keys", MaxKeys)
	}
	seen := make(map[string]bool)
	for _, k := range f.Keys {
		switch {
		case k.id == "":
			return errors.New("a key without kid")
		case seen[k.id]:
			return fmt.Errorf("two keys with kid %s", k.id)
		}
		seen[k.id] = true
	}
	for scope := range f.Scopes {
		if scope == "" || scope != Clean(scope) {
			return fmt.Errorf("scope %q is not a path such as tn_x", scope)
		}
	}
	return nil
}

// Encode returns the file's content. Of each key it holds the public half; a shared
// secret is an error.
func (f *ScopeFile) Encode() ([]byte, error) {
	out := scopeFileJSON{Rev: f.Rev, Keys: []json.RawMessage{}, Scopes: f.Scopes, Restored: f.Restored, ClosedKept: f.ClosedKept}
	if out.Scopes == nil {
		out.Scopes = map[string]Account{}
	}
	var err error
	out.Members, err = encodeMembers(f.Members)
	err = errors.Join(err, f.check())
	for _, k := range f.Keys {
		public, keyErr := k.Public()
		if keyErr != nil {
			err = errors.Join(err, keyErr)
			continue
		}
		out.Keys = append(out.Keys, public.JSON())
	}
	if err != nil {
		return nil, fmt.Errorf("write scope file: %w", err)
	}
	return json.Marshal(out)
}

// Knows reports whether the file holds the key with this kid.
func (f *ScopeFile) Knows(kid string) bool {
	return slices.ContainsFunc(f.Keys, func(k *Key) bool { return k.id == kid })
}

// Verify is [KeySet.Verify] with the file's keys. The token must also be rooted in one
// of the scopes, which is returned, and not be closed there.
func (f *ScopeFile) Verify(now time.Time, token string) (c Claims, scope string, err error) {
	c, err = (&KeySet{keys: f.Keys}).Verify(now, token)
	if err != nil {
		return Claims{}, "", err
	}
	scope, ok := f.ScopeOf(c.Root)
	switch {
	case !ok:
		return Claims{}, "", refuse(OutOfScope, "root %q lies in no scope of the scope file", c.Root)
	case !f.Open(scope, c.ID):
		return Claims{}, "", refuse(Closed, "jti %q is closed", c.ID)
	case f.Lost(c.ID, c.IssuedAt):
		return Claims{}, "", refuse(OutOfScope, "jti %q is of a stream that the restored store lacks", c.ID)
	}
	return c, scope, nil
}

// ScopeOf returns the scope that a clean path is or lies in.
func (f *ScopeFile) ScopeOf(path string) (scope string, ok bool) {
	for i := range len(path) + 1 {
		if i < len(path) && path[i] != '/' {
			continue
		}
		if _, ok := f.Scopes[path[:i]]; ok {
			return path[:i], true
		}
	}
	return "", false
}

// Open reports whether a token with the given id may be used, now that this file holds:
// its scope is still there, and the id is not closed in it.
func (f *ScopeFile) Open(scope, id string) bool {
	account, ok := f.Scopes[scope]
	_, closed := account.Closed[id]
	if dot := strings.IndexByte(id, '.'); !closed && dot >= 0 {
		_, closed = account.Closed[id[:dot+1]]
	}
	return ok && !closed
}

// Lost reports whether a token is for a stream that was lost in a restore.
func (f *ScopeFile) Lost(id string, issued time.Time) bool {
	stream, _, named := strings.Cut(id, ".")
	if f.Restored == nil || !named || issued.Unix() >= f.Restored.At {
		return false
	}
	_, exists := slices.BinarySearch(f.Restored.Streams, stream)
	return !exists
}
