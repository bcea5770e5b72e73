package testproc

import (
	"cmp"
	"os"
	"path/filepath"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// remedies say how to get the programs that tests use.
var remedies = map[string]string{
	"moq-load":        "it is optional and in no registry; if you have it, put it beside the other peers",
	"ffmpeg":          "apt-get install ffmpeg",
	"ffprobe":         "apt-get install ffmpeg",
	"ffplay":          "apt-get install ffmpeg",
	"npm":             "it comes with Node",
	"ip":              "apt-get install iproute2",
	"ss":              "apt-get install iproute2",
	"sysctl":          "apt-get install procps",
	"systemd-analyze": "apt-get install systemd",
	"taskset":         "apt-get install util-linux",
}

// Peer returns the path of a program of the Rust implementations: in the folder that MOQ_PEERS names, in the one that
// interop/install fills, or on the PATH.
func Peer(t *testing.T, name string) string {
	t.Helper()
	dir := cmp.Or(os.Getenv("MOQ_PEERS"), testtool.Root("interop/.peers"))
	for _, path := range []string{filepath.Join(dir, name), filepath.Join(dir, "bin", name)} {
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return testtool.Find(t, name, cmp.Or(remedies[name], "interop/install rust"))
}

// Tool returns the path of a program on the PATH.
func Tool(t *testing.T, name string) string {
	t.Helper()
	return testtool.Find(t, name, cmp.Or(remedies[name], "apt-get install "+name))
}

// Need ends the test unless the programs that its scripts call are on the PATH.
func Need(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		Tool(t, name)
	}
}
