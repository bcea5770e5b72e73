package alerting

import (
	"fmt"
	"strings"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/text"
)

// An alert names up to maxStreams streams, and up to maxName characters of each name: chat services refuse long messages.
const (
	maxStreams = 3
	maxName    = 80
)

// Name adds the names of accounts and streams to the alerts about publishers, in a form that is safe to show. The streams
// are those among published, or else the only one that the account has. Alerts about shortages get only the account's name.
func Name(all []fleet.Alert, known store.Shared, published map[string]bool) {
	streams := make(map[string][]store.Route)
	for _, a := range all {
		streams[a.Scope] = nil
	}
	for _, r := range known.EditedRoutes() {
		if own, wanted := streams[r.Scope]; wanted {
			streams[r.Scope] = append(own, r)
		}
	}
	for i, a := range all {
		if a.Resource != "" {
			all[i].Account = shown(known.Names[a.Scope])
			continue
		}
		var names []string
		more := 0
		for _, r := range streams[a.Scope] {
			switch {
			case !published[r.Stream] && len(streams[a.Scope]) > 1:
			case len(names) < maxStreams:
				names = append(names, shown(r.Namespace))
			default:
				more++
			}
		}
		all[i].Account, all[i].Streams = shown(known.Names[a.Scope]), strings.Join(names, ", ")
		if more > 0 {
			all[i].Streams += fmt.Sprintf(" and %d more", more)
		}
	}
}

func shown(name string) string {
	if runes := []rune(name); len(runes) > maxName {
		name = string(runes[:maxName]) + "…"
	}
	return text.Printable(name)
}
