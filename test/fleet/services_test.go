//go:build e2e

package fleet

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// upgradeServices runs the services of a release with today's API, and then replaces them.
func upgradeServices(t *testing.T, released string) {
	f := testfleet.New(t, testfleet.Options{})
	stream := f.StartWithStream(t, map[string]any{"record": true})
	stream.PublishFilm()
	services := []*testfleet.Part{f.Ingest, f.Archive, f.HLS}
	for _, bin := range []string{released, f.Bin} {
		f.Bin = bin
		f.Start(t, services...)
		scope := f.Call(t, "POST", "/v1/accounts", testfleet.OperatorKey, "{}")["scope"].(string)
		testproc.Eventually(t, "the services follow the API", func() error { return servicesFollow(f, scope) })
		for _, p := range services {
			testproc.Terminate(t, p.Process)
		}
	}
}

// servicesFollow returns nil once all three services are up and know a new account, and the archive has reported a recording.
func servicesFollow(f *testfleet.Fleet, scope string) error {
	for _, file := range []string{f.Archive.ScopeFile(), f.HLS.ScopeFile()} {
		if content, err := os.ReadFile(file); !strings.Contains(string(content), scope) {
			return fmt.Errorf("%s lacks the new account: %w", file, err)
		}
	}
	var list struct{ Services []fleet.ListedService }
	if err := f.Ask("GET", "/v1/fleet/services", testfleet.OperatorKey, nil, &list); err != nil {
		return err
	}
	var got []string
	for _, s := range list.Services {
		got = append(got, fmt.Sprint(s.Kind, " ", s.Status, " ", s.Inventory != nil && s.Inventory.Runs > 0))
	}
	if all := strings.Join(got, ", "); all != "archive up true, hls up false, ingest up false" {
		return fmt.Errorf("the services are: %s", all)
	}
	return nil
}
