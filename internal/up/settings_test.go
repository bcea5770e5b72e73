package up

import (
	"reflect"
	"testing"

	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

func TestRTMPSIsOnWithACertificate(t *testing.T) {
	const named = "name = 'live.example'\n"
	for settings, want := range map[string]int{
		named: 1936, named + "rtmps_port = 0": 0, named + "rtmp_port = 0": 1936,
		"": 0, "rtmps_port = 1936": 1936,
		named + "public_ports.rtmp = 11935": 0, named + "public_ports = { rtmp = 11935, rtmps = 11936 }": 11936,
	} {
		folder := state.Folder(t.TempDir())
		check(t, folder.Write(state.SettingsFile, settings))
		_, p, err := load(Options{Folder: folder})
		check(t, err)
		if got := p.dialled().RTMPS; got != want {
			t.Errorf("with %q, encoders dial RTMPS at %d, want %d", settings, got, want)
		}
	}
}

// A change of its settings would restart the ingest, and disconnect the encoders.
func TestDroppingANameLeavesTheIngestAlone(t *testing.T) {
	var settings []plan.Values
	for _, earlier := range []string{"['old.example']", "[]"} {
		folder := state.Folder(t.TempDir())
		check(t, folder.Write(state.SettingsFile, "name = 'live.example'\nearlier_names = "+earlier))
		_, p, err := load(Options{Folder: folder})
		check(t, err)
		settings = append(settings, exampleServer(p.Settings, exampleFolder)[plan.IngestPart].Fixed)
	}
	if !reflect.DeepEqual(settings[0], settings[1]) {
		t.Errorf("with the name %v, and without it %v", settings[0], settings[1])
	}
}
