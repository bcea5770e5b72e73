//go:build e2e

package e2e

import (
	"crypto/tls"
	"os/exec"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testnet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestDemoOnPhone opens the demo from another host of its network, once over plain HTTP, which says what
// is missing, and over HTTPS. When the network is cut, the page shows no figure of before.
func TestDemoOnPhone(t *testing.T) {
	t.Parallel()
	laptop, phone := testnet.NewHost(t, "laptop", "10.9.1.1"), testnet.NewHost(t, "phone", "10.9.1.2")
	link := testnet.Join(t, laptop, phone, 0)
	cmd := exec.Command("ip", "address", "add", laptop.Addr+"/24", "dev", "to-phone") // for the demo to find
	laptop.Place(cmd)
	testproc.Run(t, "ip", cmd)
	b := testbrowser.Launch(t, phone.Place)
	cmd = exec.Command(testproc.Program(t, "moqmesh"), "demo", "--json", "--listen", "0.0.0.0")
	laptop.Place(cmd)
	demo, urls := startDemo(t, cmd)
	if !strings.HasPrefix(urls.Network, "https://"+laptop.Addr+":") {
		t.Fatalf("other devices are sent to %q", urls.Network)
	}
	conn, err := phone.Dial(t.Context(), "tcp", strings.Trim(urls.Network, "htps:/"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	secured := tls.Client(conn, &tls.Config{InsecureSkipVerify: true}) // as a phone that has accepted it
	if err := secured.HandshakeContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := secured.ConnectionState().PeerCertificates[0].VerifyHostname(laptop.Addr); err != nil {
		t.Error(err)
	}

	plain := b.OpenURL(t, "phone-http", "http"+strings.TrimPrefix(urls.Network, "https"))
	plain.Says(t, "Live from ")
	var secure string
	plain.Evaluate(t, `document.getElementById("insecure").hidden ? "" : document.getElementById("secure").href`, &secure)
	if secure != urls.Network {
		t.Errorf("over HTTP the page leads to %q, want %q", secure, urls.Network)
	}
	plain.Emulate(t, "light", 390)
	plain.Screenshot(t, "phone-http")

	p := b.OpenURL(t, "phone", urls.Network)
	p.Emulate(t, "dark", 390)
	p.Says(t, "Live from ")
	// On a busy machine a WebSocket can win against WebTransport, so the player connects once more without one.
	p.Evaluate(t, `window.removed = document.querySelector("#film moq-player"); removed.remove(); delete window.WebSocket`, nil)
	p.Evaluate(t, `document.getElementById("film").append(removed)`, nil)
	p.Become(t, `removed.stats.transport === "WebTransport" && removed.stats.playing`)
	p.Become(t, `document.getElementById("transport").textContent === "WebTransport" && document.getElementById("insecure").hidden`)
	p.Become(t, `document.querySelectorAll("#relays li").length === 2 && [...document.querySelectorAll("#relays li")].every((li) => li.textContent.includes("answers in"))`)
	p.Screenshot(t, "phone")
	link.Cut()
	p.Become(t, `document.getElementById("state").dataset.state !== "live" && document.getElementById("latency").textContent === "–" &&
		[...document.querySelectorAll("#relays li")].every((li) => li.textContent.endsWith("does not answer"))`)
	p.Screenshot(t, "phone-cut")
	link.Mend()
	p.Says(t, "Live from ")
	endDemo(t, demo, urls)
}
