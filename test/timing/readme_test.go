//go:build timing

package timing

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestReadme follows the README from "moqmesh up" over ffmpeg to a browser, using only what the terminal shows. The service
// runs as an ordinary user.
func TestReadme(t *testing.T) {
	testproc.Need(t, "ffmpeg", "bash", "script")
	b, readme := testbrowser.Shared(t), strings.ReplaceAll(golden.Read(t, testtool.Root("README.md")), "\\\n", "")
	home := t.TempDir()
	testproc.Run(t, "cp", exec.Command("bash", "-ec", `cp -r "$0" "$1/bin"; chmod -R a+rwX "$1/.."`, testproc.Program(t, ""), home))
	line := "bin/moqmesh up"
	for _, flag := range []string{"--port", "--rtmp-port", "--srt-port", "--whip-port"} {
		line += " " + flag + " " + testproc.FreePort(t)
	}
	if os.Geteuid() == 0 {
		line = "setpriv --reuid 65534 --regid 65534 --clear-groups " + line
	}
	terminal := exec.Command("script", "--quiet", "--return", "--command", "exec "+line, "/dev/null")
	terminal.Dir, terminal.Env = home, []string{"HOME=" + home, "PATH=" + os.Getenv("PATH")}
	keyboard, err := terminal.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	up := testproc.Start(t, "up", terminal)
	up.AwaitLog(t, "Data and logs are in "+home)
	if took := time.Since(began); took > 10*time.Second {
		t.Errorf("ready after %v", took)
	} else {
		t.Logf("ready after %v", took)
	}
	printed := func(label string) string {
		find(t, readme, `(?m)^    (`+label+`)  `)
		return find(t, golden.Read(t, up.LogPath), `(?m)^  `+label+` +(\S+)`)
	}

	ffmpeg := find(t, readme, `(?m)^    (ffmpeg .*)rtmp://\S+/STREAM_KEY$`) + printed("Server") + "/" + printed("Stream key")
	testproc.Start(t, "ffmpeg", exec.Command("bash", "-c", "exec "+ffmpeg))
	const player = `document.querySelector("moq-player")`
	p := b.OpenURL(t, "watch", printed("Browser"))
	p.Become(t, player+`?.stats?.frames > 10 && `+player+`.seekable.length === 1 && `+player+`.seekable.end(0) > 8`)
	p.Evaluate(t, player+`.currentTime = 1`, nil)
	p.Become(t, player+`.state !== "live" && !`+player+`.seeking && `+player+`.currentTime > 2`)
	if _, err := io.WriteString(keyboard, "\x03"); err != nil { // Ctrl-C
		t.Fatal(err)
	}
	up.Succeed(t)
}

// TestReadmeDemo runs the README's demo, and kills the origin that its page plays from with a click.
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

// find returns the group of a pattern's first match.
func find(t *testing.T, text, pattern string) string {
	t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if m == nil {
		t.Fatalf("nothing like %s in\n%s", pattern, text)
	}
	return m[1]
}
