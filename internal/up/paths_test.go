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
		"[relay]\nconnect.tls.root = ['/etc/a.pem', 'b.pem']":                 "",
		"[[fleet.alerts]]\nname = 'team'\nurl_file = '~/team.url'":            "fleet.alerts.url_file: want an absolute path",
		"[archive]\nfolder = '/srv/rec'\n[transcode]\nffmpeg.path = 'ffmpeg'": "",
	} {
		folder := state.Folder(t.TempDir())
		check(t, folder.Write(state.SettingsFile, settings))
		if _, _, err := load(Options{Folder: folder}); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", settings, err, want)
		}
	}
}

// A settings file of 0.4.0 may name its files from the folder in which the service is started.
func TestRelativeFileIsOnlyAWarning(t *testing.T) {
	s := Settings{Cert: "paths.go"} // any file in the working directory
	found := s.checkAccess(t.Context(), t.TempDir()+"/up.toml")
	if len(found) != 1 || found[0].Key != "tls.cert" || found[0].Later == "" || s.checkAbsolute() != nil {
		t.Errorf("the check finds %+v, and a start %v", found, s.checkAbsolute())
	}
}
