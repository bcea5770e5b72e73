package confine

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func wantText(t *testing.T, what string, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%s: %v, want %q", what, err, want)
	}
}

func TestWhatTheUnitAllows(t *testing.T) {
	unit := ParseUnit(`ReadWritePaths=-/srv/open "/srv/my disk" /home/ann
ProtectHome=yes
ProtectSystem=strict
PrivateTmp=yes
StateDirectory=moqmesh-up
BindReadOnlyPaths=/root/certs:/root/certs:rbind
LoadState=loaded
`)
	for _, tt := range []struct {
		path  string
		write bool
		want  string
	}{
		{"/etc/moqmesh/hook.url", false, ""},
		{"/var/lib/moqmesh-up/more", true, ""},
		{"/srv/open/rec", true, ""},
		{"/srv/my disk/rec", true, ""},
		{"/root/certs/key.pem", false, ""},
		{"/srv/opened", true, "add ReadWritePaths=/srv/opened below"},
		{"/srv/open/../other disk", true, `ReadWritePaths="/srv/other disk"`},
		{"/home/ann/rec", true, "cannot see /home/ann/rec"},
		{"/tmp/hook.url", false, "cannot see /tmp/hook.url"},
	} {
		wantText(t, tt.path, unit.Check(tt.path, tt.write), tt.want)
	}
	wantText(t, "without the unit", ParseUnit("LoadState=not-found\nProtectSystem=strict\n").Check("/tmp/x", true), "")
}

func TestFilesAreJudgedAsAnotherUser(t *testing.T) {
	testtool.NeedRoot(t)
	dir := t.TempDir()
	secret, own := filepath.Join(dir, "secret"), filepath.Join(dir, "own")
	for _, err := range []error{os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, 0o755), os.WriteFile(secret, nil, 0o600), os.Mkdir(own, 0o700), os.Chown(own, 4711, 4711)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	user := Owner(own)
	wantText(t, "root's secret", user.Check(secret, false), "chown 4711 "+secret)
	wantText(t, "a missing file", user.Check(secret+"2", false), "no such file")
	wantText(t, "a new folder in root's", user.Check(dir+"/rec", true), "install -d -o 4711")
	wantText(t, "a new folder in its own", user.Check(own+"/a/b", true), "")
	wantText(t, "root itself, afterwards", Self().Check(secret, false), "")
}
