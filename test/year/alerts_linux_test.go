//go:build e2e

package year

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// delivery is an alert, and when it arrived.
type delivery struct {
	fleet.Alert
	arrived time.Time
}

// alerts is the operator's webhook.
type alerts struct {
	url string

	mu     sync.Mutex
	all    []delivery
	latest map[string]delivery // by subject
}

func receiveAlerts(y *year) *alerts {
	a := &alerts{latest: make(map[string]delivery)}
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		d := delivery{arrived: time.Now()}
		if err := json.NewDecoder(r.Body).Decode(&d.Alert); err != nil {
			return // a sender that is killed repeats it
		}
		y.note("alert %s %s %s: %.100s", d.Type, d.Node, d.Key, d.Reason)
		a.mu.Lock()
		defer a.mu.Unlock()
		a.all = append(a.all, d)
		if d.Seq >= a.latest[d.Subject()].Seq {
			a.latest[d.Subject()] = d
		}
	}))
	y.Cleanup(receiver.Close)
	a.url = receiver.URL
	return a
}

// open returns the alerts whose ends the operator has not been told of, except for those that only inform.
func (a *alerts) open() []delivery {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Values(a.latest)), func(d delivery) bool {
		return !d.Begins() || d.Kind().Severity == condition.Info
	})
}

// told reports whether an alert of one of some codes is open, or has begun since a time.
func (a *alerts) told(since time.Time, codes ...condition.Code) bool {
	open := a.open()
	a.mu.Lock()
	defer a.mu.Unlock()
	has := func(d delivery) bool { return d.Begins() && slices.Contains(codes, d.Kind().Code) }
	return slices.ContainsFunc(open, has) || slices.ContainsFunc(a.all, func(d delivery) bool { return has(d) && d.arrived.After(since) })
}

// forgetSince drops the open alerts from after a backup. A server that is restored from it does not know of them.
func (a *alerts) forgetSince(backup time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.latest, func(_ string, d delivery) bool { return d.arrived.After(backup) })
}
