package agentdocs

import (
	"fmt"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/token"
)

// memberKeys returns the keys of the members that were not removed, by kid.
func memberKeys(all []store.Member) (map[string]*token.Key, error) {
	keys := make(map[string]*token.Key)
	for _, m := range all {
		if m.Removed {
			continue
		}
		key, err := token.ParseKey([]byte(m.PublicKey))
		if err != nil {
			return nil, fmt.Errorf("key of the member %s: %w", m.ID, err)
		}
		keys[key.ID()] = key
	}
	return keys, nil
}

// Joined returns the members that were not removed, as relays of a fleet.
func Joined(all []store.Member) (relays []fleet.Joined) {
	for _, m := range all {
		if !m.Removed {
			prices := fleet.NewStatedPrices(m.Prices.Viewers, m.Prices.WithinRegion, m.Prices.BetweenRegions)
			relays = append(relays, fleet.Joined{ID: m.ID, Region: m.Region, URL: m.URL, Prices: prices, Transit: m.Transit, Unreached: m.Unreached})
		}
	}
	return relays
}

func membersByHash(all []store.Member) map[string]*store.Member {
	index := make(map[string]*store.Member, len(all))
	for i := range all {
		index[all[i].SecretHash] = &all[i]
	}
	return index
}

// Member returns the member whose key has a hash, even if it was removed; nil = none.
func (t *Snapshot) Member(secretHash string) *store.Member { return t.members[secretHash] }

// maxMemberReplayBytes limits the streams whose replays members may carry, in bytes of JSON in the scope file.
const maxMemberReplayBytes = 512 << 10

// memberReplays returns those streams by scope and name; all = none was left out. A stream's anonymous viewers come first.
func memberReplays(wanted []store.MemberReplay) (allowed map[string]map[string]token.MemberReplay, all bool) {
	fitting := fairShare(wanted, maxMemberReplayBytes, maxMemberReplayBytes, func(r store.MemberReplay) string { return r.Scope }, func(r store.MemberReplay) int {
		return jsonLen(r.Namespace) + jsonLen(r.Stream) + len(`:{"stream":,"also_anonymous":true},`)
	})
	allowed = make(map[string]map[string]token.MemberReplay)
	for _, r := range fitting {
		if allowed[r.Scope] == nil {
			allowed[r.Scope] = make(map[string]token.MemberReplay)
		}
		allowed[r.Scope][r.Namespace] = token.MemberReplay{Stream: r.Stream, Anonymous: r.Anonymous, AlsoAnonymous: allowed[r.Scope][r.Namespace].Anonymous}
	}
	return allowed, len(fitting) == len(wanted)
}
