package token

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// MaxKeys is how many keys of a set are used.
const MaxKeys = 256

// KeySet is what a relay verifies tokens with: one key, or several told apart by kid.
type KeySet struct {
	keys   []*Key
	single bool // read from a lone JWK: the kid of a token is then of no concern
	unread int  // keys beyond MaxKeys
	// unfit says why keys of a set are passed over, by kid.
	unfit map[string]error
}

// NewKeySet makes a set of keys, which need distinct kids when there are several.
func NewKeySet(keys ...*Key) (*KeySet, error) {
	if len(keys) == 0 {
		return nil, errors.New("no usable key")
	}
	seen := make(map[string]bool)
	for _, k := range keys {
		if k.id != "" && seen[k.id] {
			return nil, fmt.Errorf("two keys with kid %s", k.id)
		}
		seen[k.id] = true
	}
	return &KeySet{keys: keys}, nil
}

// ParseKeySet reads a JWK, whose kid then need not match the token's, or a
// JWKS ({"keys": [...]}), both in the forms of ParseKey. Other members of the
// document are ignored, and so are keys of a JWKS that cannot be used, whatever the reason: it may be made for
// others as well (RFC 7517 section 5). A token of such a key is refused with that reason.
func ParseKeySet(data []byte) (*KeySet, error) {
	s, err := parseKeySet(data)
	if err != nil {
		return nil, fmt.Errorf("read keys: %w", err)
	}
	return s, nil
}

func parseKeySet(data []byte) (*KeySet, error) {
	object, err := document(data)
	if err != nil {
		return nil, err
	}
	all, err := members(object)
	if err != nil {
		return nil, err
	}
	for _, m := range all {
		if m.name == "keys" {
			return parseKeys(m)
		}
	}
	k, err := parseJWK(object)
	if err != nil {
		return nil, err
	}
	return &KeySet{keys: []*Key{k}, single: true}, nil
}

func parseKeys(m member) (*KeySet, error) {
	var objects []json.RawMessage
	if err := m.decode(&objects, "a list of keys"); err != nil {
		return nil, err
	}
	unread := max(len(objects)-MaxKeys, 0)
	objects = objects[:len(objects)-unread]
	s := &KeySet{unread: unread, unfit: make(map[string]error)}
	var reasons []error
	for i, object := range objects {
		k, err := parseJWK(object)
		if err == nil && k.id != "" && s.Has(k.id) {
			err = fmt.Errorf("another key before it has the kid %s", k.id)
		}
		if err != nil {
			reasons = append(reasons, fmt.Errorf("key %d: %w", i+1, err))
			s.unfit[kidOf(object)] = err
			continue
		}
		s.keys = append(s.keys, k)
	}
	if len(s.keys) == 0 {
		return nil, errors.Join(append([]error{errors.New("no usable key")}, reasons...)...)
	}
	return s, nil
}

// kidOf is the name of a key that cannot be used; "" = it has none.
func kidOf(object []byte) string {
	var named struct {
		ID string `json:"kid"`
	}
	_ = json.Unmarshal(object, &named) // of another type it is none
	return named.ID
}

// Has reports whether the set holds the key that a token with this kid means:
// one of that name, or a lone key without a name.
func (s *KeySet) Has(id string) bool {
	return slices.ContainsFunc(s.keys, func(k *Key) bool { return k.id == id || s.single && k.id == "" })
}

// key chooses the key for a token: by kid, or the only one there is.
func (s *KeySet) key(id string) (*Key, error) {
	if len(s.keys) == 1 && (s.single || id == "") {
		return s.keys[0], nil
	}
	if id == "" {
		return nil, refuse(UnknownKey, "the token names no kid and there are %d keys", len(s.keys))
	}
	for _, k := range s.keys {
		if k.id == id {
			return k, nil
		}
	}
	if why := s.unfit[id]; why != nil {
		return nil, refuse(UnknownKey, "the key with kid %.128q cannot be used: %w", id, why)
	}
	if s.unread > 0 {
		return nil, refuse(UnknownKey, "no key with kid %.128q among the first %d of the set; %d more are not used", id, MaxKeys, s.unread)
	}
	return nil, refuse(UnknownKey, "no key with kid %.128q", id)
}
