package testbrowser

import (
	"net"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// WebKit starts WebKitGTK's MiniBrowser for this test, with further arguments. It has one page at a time, which supports Wait,
// Become, Evaluate, Click and Screenshot.
func WebKit(t *testing.T, args ...string) *Browser {
	t.Helper()
	browsers, _ := filepath.Glob("/usr/lib/*/webkit2gtk-4.*/MiniBrowser") // the pattern is valid
	if len(browsers) == 0 {
		testtool.Missing(t, "MiniBrowser", "apt install webkit2gtk-driver")
	}
	addr := testproc.FreeAddr(t)
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		t.Fatal(err)
	}
	driver := exec.Command(testproc.Tool(t, "dbus-run-session"), testproc.Tool(t, "WebKitWebDriver"), "--host="+host, "--port="+port)
	driver.Env = Display(t)
	testproc.Start(t, "WebKitWebDriver", driver)
	testproc.Eventually(t, "WebKitWebDriver listens", func() error {
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			return err
		}
		return conn.Close()
	})

	b, err := launchDriver(Node(t, ToolsDir, "webkit.mjs", append([]string{"http://" + addr, browsers[0]}, args...)...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.quit)
	return b
}
