//go:build timing

package timing

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestReadme follows the README from ffmpeg to a browser, first at an open relay and then with tokens for one broadcast.
func TestReadme(t *testing.T) {
	testproc.Need(t, "ffmpeg", "bash")
	b, r := testbrowser.Shared(t), openReadme(t)
	start := func(name, line string) *testproc.Process { return testproc.Start(t, name, r.shell(line)) }
	const plays = `document.querySelector("moq-player")?.stats.frames > 10`

	relay := start("relay", r.command(t, "bin/moqmesh-relay configs/"))
	start("ingest", r.command(t, "bin/moqmesh-ingest")).AwaitLog(t, "msg=listening")
	relay.AwaitLog(t, "msg=listening")
	ffmpeg := r.command(t, "ffmpeg")
	encoder := start("ffmpeg", ffmpeg)
	b.OpenURL(t, "open", r.find(t, `<(http://.*?)>`)).Become(t, plays)
	encoder.Stop()
	relay.Stop()

	testproc.Run(t, "generate", r.shell(r.command(t, "bin/moqmesh token generate")))
	sign := func(right string) string {
		return strings.TrimSpace(string(testproc.Run(t, "sign", r.shell(r.command(t, "bin/moqmesh token sign --key private.jwk "+right)))))
	}
	publish, subscribe := sign("--publish"), sign("--subscribe")
	start("closed relay", r.command(t, "bin/moqmesh-relay --listen")).AwaitLog(t, "msg=listening")
	stream := func(name string) *testproc.Process {
		key := strings.NewReplacer("cam.hang", name, "TOKEN", publish).Replace(r.find(t, "the key `(.*?TOKEN)`"))
		return start("ffmpeg with a token", strings.Replace(ffmpeg, "cam.hang", "'"+key+"'", 1))
	}
	if other := stream("other.hang"); other.Wait(testproc.Timeout) == nil || other.Running() {
		t.Error("the token allows another broadcast")
	}
	stream("cam.hang")
	b.OpenURL(t, "closed", r.find(t, `<(http://.*?)>`)).Says(t, "You need a token")
	b.OpenURL(t, "token", strings.Replace(r.find(t, "`(http://.*?TOKEN)`"), "TOKEN", subscribe, 1)).Become(t, plays)
}

// TestReadmeDemo runs the README's first command, and kills the origin that its page plays from with a click.
func TestReadmeDemo(t *testing.T) {
	b := testbrowser.Shared(t)
	demo, out := testproc.ToFile(t, "demo", exec.Command(testproc.Program(t, "moqmesh"), "demo", "--json"))
	var urls struct{ Page string }
	testproc.Eventually(t, "the demo prints its address", func() error {
		return json.Unmarshal([]byte(golden.Read(t, out)), &urls)
	})
	const (
		frames = `Number(document.getElementById("frames").textContent)`
		route  = `document.getElementById("route").textContent`
	)
	p := b.OpenURL(t, "demo", urls.Page)
	p.Become(t, frames+` > 25 && `+route+`.startsWith("eu-origin")`)
	p.Evaluate(t, `document.querySelector('[data-does="kill/eu-origin"]').dispatchEvent(new Event("click"))`, nil)
	p.Become(t, route+`.startsWith("us-origin")`)
	p.Evaluate(t, `window.mark = `+frames, nil)
	p.Become(t, frames+` > window.mark + 25`)
	testproc.Terminate(t, demo)
}

// readme is the README's walk-through with free ports, and a folder in which its commands run.
type readme struct{ text, dir string }

func openReadme(t *testing.T) readme {
	t.Helper()
	rtmp := ":" + testproc.FreePort(t)
	ports := strings.NewReplacer(":4443", ":"+testproc.FreePort(t), ":4480", ":"+testproc.FreePort(t),
		":1935", rtmp, "rtmp://127.0.0.1/", "rtmp://127.0.0.1"+rtmp+"/", "[::]", "127.0.0.1")
	_, text, _ := strings.Cut(golden.Read(t, testtool.Root("README.md")), "\n## From OBS to a browser\n")
	r := readme{text: strings.ReplaceAll(ports.Replace(text), "\\\n", ""), dir: t.TempDir()}
	if err := os.CopyFS(r.dir, fstest.MapFS{
		"configs/dev.toml": {Data: []byte(ports.Replace(golden.Read(t, testtool.Root("configs/dev.toml"))))},
	}); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(testproc.Program(t, ""), filepath.Join(r.dir, "bin")); err != nil {
		t.Fatal(err)
	}
	return r
}

// find returns the group of a pattern's first match.
func (r readme) find(t *testing.T, pattern string) string {
	t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(r.text)
	if m == nil {
		t.Fatalf("the README has nothing like %s", pattern)
	}
	return m[1]
}

// command returns the first line of an indented block that begins with prefix.
func (r readme) command(t *testing.T, prefix string) string {
	t.Helper()
	return r.find(t, `(?m)^    (`+regexp.QuoteMeta(prefix)+`.*)`)
}

func (r readme) shell(line string) *exec.Cmd {
	cmd := exec.Command("bash", "-c", "exec "+line)
	cmd.Dir = r.dir
	return cmd
}
