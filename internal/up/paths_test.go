package up

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/up/state"
)

func TestPathsHaveToBeAbsolute(t *testing.T) {
	for settings, want := range map[string]string{
		"[archive]\nfolder = '~/rec'":                                         "up.toml:2:1: archive.folder: want an absolute path: only a shell expands ~",
		"[archive]\nfolder = 'rec'":                                           "up.toml:2:1: archive.folder: want an absolute path",
		"[relay]\nconnect.tls.root = ['/etc/a.pem', 'b.pem']":                 "relay.connect.tls.root: want an absolute path",
		"[[fleet.alerts]]\nname = 'team'\nurl_file = 'team.url'":              "fleet.alerts.url_file: want an absolute path",
		"[archive]\nfolder = '/srv/rec'\n[transcode]\nffmpeg.path = 'ffmpeg'": "",
	} {
		folder := state.Folder(t.TempDir())
		check(t, folder.Write(state.SettingsFile, settings))
		if _, _, err := load(Options{Folder: folder}); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", settings, err, want)
		}
	}
}
