package democmd

import (
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/cli"
)

// A part that fails says why, although its log is gone with the folder.
func TestDemoPartFails(t *testing.T) {
	bin, temp := t.TempDir(), t.TempDir()
	t.Setenv("TMPDIR", temp)
	script := "#!/bin/sh\necho reading settings\necho no room on the disk >&2\nexit 3\n"
	if err := os.WriteFile(filepath.Join(bin, "moqmesh-control"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	var out, errs strings.Builder
	status := cli.Dispatch(t.Context(), "moqmesh", []cli.Command{Command}, []string{"demo", "--bin", bin}, cli.Streams{Out: &out, Err: &errs})
	const want = "moqmesh demo: control API has ended (exit status 3); the end of its log:\nreading settings\nno room on the disk\n"
	if status != cli.ExitFailed || errs.String() != want {
		t.Errorf("status %d, said\n%s\nwant\n%s", status, errs.String(), want)
	}
	if left, err := os.ReadDir(temp); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

func TestDemoSaysWhatIsMissing(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv("PATH", t.TempDir())
	var notices strings.Builder
	d := demoRun{relays: demoRelays(), host: "127.0.0.1", bin: t.TempDir(), notices: &notices}
	defer d.close()
	if err := d.prepare("127.0.0.1:0", netip.AddrPort{}); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		install  string
		services int
		notice   string
	}{
		{"moqmesh-hls", 2, "moqmesh-ingest is missing from " + d.bin},
		{"moqmesh-ingest", 3, "moqmesh-transcode is missing from " + d.bin},
		{"moqmesh-transcode", 3, "install ffmpeg"},
	} {
		if err := os.WriteFile(filepath.Join(d.bin, step.install), nil, 0o700); err != nil {
			t.Fatal(err)
		}
		notices.Reset()
		if n := len(d.services(t.Context())); n != step.services || !strings.Contains(notices.String(), step.notice) {
			t.Errorf("%d services and %q, want %+v", n, &notices, step)
		}
	}
}

func TestDemoNetwork(t *testing.T) {
	f := cli.NewFlags("moqmesh demo", "", "")
	for text, want := range map[string]string{
		"192.168.1.20": "192.168.1.20:0", "192.168.1.20:8443": "192.168.1.20:8443", "fd00::2": "[fd00::2]:0", "[fd00::2]:8443": "[fd00::2]:8443",
		"laptop": "", "192.168.1.20:": "", "192.168.1.20:99999": "", "192.168.1.300": "", "fe80::1%eth0": "", "https://192.168.1.20/": "",
	} {
		at, err := demoNetwork(f, text)
		if want == "" && (err == nil || !strings.Contains(err.Error(), "want an address")) || want != "" && (err != nil || at.String() != want) {
			t.Errorf("--listen %q is %v, %v, want %q", text, at, err, want)
		}
	}
	var errs strings.Builder
	if status := cli.Dispatch(t.Context(), "moqmesh", []cli.Command{Command}, []string{"demo", "--listen", "203.0.113.9"}, cli.Streams{Out: &errs, Err: &errs}); status != cli.ExitFailed ||
		!strings.Contains(errs.String(), "203.0.113.9 is no address of this machine") {
		t.Errorf("an address of another machine: status %d, %s", status, errs.String())
	}
}

// The operator's page sends other machines to HTTPS at the same port, which --page opens to them as --listen does.
func TestDemoPageTakesTLS(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	d := demoRun{relays: demoRelays(), host: "127.0.0.1", std: cli.Streams{Out: io.Discard, Err: io.Discard}}
	if err := d.prepare("127.0.0.1:0", netip.AddrPort{}); err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithCancel(t.Context())
	served := make(chan error, 1)
	go func() { served <- d.servePage(ctx, "st_x") }()
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	for _, scheme := range []string{"http", "https"} {
		res, err := client.Get(scheme + "://" + d.doors[0].Addr().String() + "/config.json")
		if err != nil {
			t.Error(err)
			continue
		}
		res.Body.Close()
	}
	client.CloseIdleConnections()
	end()
	if err := <-served; err != nil {
		t.Error(err)
	}
}

// What to open comes last.
func TestDemoEndsWithAddresses(t *testing.T) {
	u := demoURLs{Page: "http://127.0.0.1:1/", Network: "https://192.168.1.20:2/", Directory: "/tmp/demo"}
	lines := strings.Split(strings.TrimSpace(u.text("eu-edge")), "\n")
	if last := strings.Join(lines[len(lines)-4:], "\n"); !strings.Contains(last, u.Page) || !strings.Contains(last, u.Network) {
		t.Errorf("it ends with\n%s", last)
	}
}
