package up

import (
	"testing"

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
