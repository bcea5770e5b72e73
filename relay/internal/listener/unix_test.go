package listener

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/relay/conf"
)

func TestUnixAllow(t *testing.T) {
	who := credentials{uid: 1000, gid: 100, pid: 42}
	unknown := credentials{uid: 1000, gid: 100}
	for name, tt := range map[string]struct {
		allow conf.UnixAllow
		who   credentials
		want  bool
	}{
		"no lists":        {conf.UnixAllow{}, who, true},
		"one of the uids": {conf.UnixAllow{UID: []uint32{1, 1000}}, who, true},
		"another uid":     {conf.UnixAllow{UID: []uint32{1, 2}}, who, false},
		"all lists":       {conf.UnixAllow{UID: []uint32{1000}, GID: []uint32{100}, PID: []int32{42}}, who, true},
		"one list of two": {conf.UnixAllow{UID: []uint32{1000}, GID: []uint32{1}}, who, false},
		"no pid to match": {conf.UnixAllow{PID: []int32{0}}, unknown, false},
	} {
		if got := allowed(tt.allow, tt.who); got != tt.want {
			t.Errorf("%s: %v, want %v", name, got, tt.want)
		}
	}
}

// An old socket makes room, anything else stays.
func TestUnixSocketInTheWay(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := ListenUnix(file); err == nil || !strings.Contains(err.Error(), "is no socket") {
		t.Errorf("a file in the way: %v", err)
	}
	if b, _ := os.ReadFile(file); string(b) != "mine" {
		t.Error("the file is gone")
	}
	old := filepath.Join(dir, "old")
	before, err := ListenUnix(old)
	if err != nil {
		t.Fatal(err)
	}
	before.(*net.UnixListener).SetUnlinkOnClose(false)
	before.Close() // as after kill -9
	after, err := ListenUnix(old)
	if err != nil {
		t.Fatalf("an old socket in the way: %v", err)
	}
	defer after.Close()
	if info, err := os.Stat(old); err != nil || info.Mode().Perm() != 0o666 {
		t.Errorf("mode %v, %v; want 0666", info.Mode(), err)
	}
}
