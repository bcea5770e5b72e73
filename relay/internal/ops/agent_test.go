package ops

import (
	"errors"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/source"
)

// A list of peers that was missed once, as while the API restarts, is no trouble.
func TestOverdue(t *testing.T) {
	now, refused := time.Now(), errors.New("connection refused")
	failing := func(since time.Duration, loaded time.Time) source.Status {
		return source.Status{Loaded: loaded, Err: refused, FailingSince: now.Add(-since), Every: 30 * time.Second}
	}
	for name, tc := range map[string]struct {
		list source.Status
		want error
	}{
		"read":         {source.Status{Loaded: now, Every: 30 * time.Second}, nil},
		"none":         {source.Status{}, nil},
		"missed once":  {failing(31*time.Second, now), nil},
		"missed twice": {failing(45*time.Second, now), refused},
		"never read":   {failing(0, time.Time{}), refused},
	} {
		if got := overdue(now, tc.list); got != tc.want {
			t.Errorf("%s: overdue = %v, want %v", name, got, tc.want)
		}
	}
}

// The page links to that of the control API only where the relay's peers come from there.
func TestStatusPageOfTheAPI(t *testing.T) {
	for api, want := range map[string]string{
		"https://user:hunter2@api.example/v1/cluster/connect?token=hunter2": "https://api.example/status",
		"http://10.0.0.1:8080/mesh/v1/cluster/connect":                      "http://10.0.0.1:8080/mesh/status",
		"https://api.example/peers.json":                                    "",
		"/etc/v1/cluster/connect":                                           "",
		"":                                                                  "",
	} {
		if got := statusPage(api); got != want {
			t.Errorf("%s: %q, want %q", api, got, want)
		}
	}
}
