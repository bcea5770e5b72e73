package relay

import (
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/topology"
	"github.com/moqmesh/moqmesh/token"
)

// gossiping announces a relay by a URL.
func gossiping(node string) edit {
	return func(c *conf.Relay) { c.Cluster.Node, c.Cluster.Mesh.On = node, true }
}

// adverts are the relays that a relay knows by their announcements, its own included.
func (n *node) adverts() int {
	return len(n.origin.Paths(".internal/origins", moq.Reader{Hidden: true}))
}

// presents dials with a client certificate.
func presents(t *testing.T, c *testcert.Cert) edit {
	cert, key := c.Write(t, t.TempDir(), "peer")
	return func(c *conf.Relay) { c.Connect.TLS.Cert, c.Connect.TLS.Key = cert, key }
}

// tokenFile is cluster.token, of a key's token for everything.
func tokenFile(t *testing.T, k *token.Key) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "cluster.jwt")
	content := strings.TrimPrefix(signed(t, k, time.Time{}, ""), "?jwt=") + "\n"
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func withClusterToken(file string) edit { return func(c *conf.Relay) { c.Cluster.Token = file } }

// Relays authenticate to each other with a certificate or the token that they share, and are told of each other then. With
// another credential, or none, the one that dials says on every attempt that it was refused.
func TestPeersAuthenticate(t *testing.T) {
	ca := testcert.NewCA(t, "cluster")
	k, keyFile := signer(t, "root")
	shared := withClusterToken(tokenFile(t, k))
	stranger, _ := signer(t, "stranger")
	byCert := []edit{withClientCA(ca.Write(t, t.TempDir(), "ca.pem"))}
	byToken := []edit{withKey(keyFile), shared}
	for _, tt := range []struct {
		name string
		hub  []edit
		own  edit
		peer bool
	}{
		{"certificate", byCert, presents(t, ca.Client(t, "b")), true},
		{"certificate of another CA", byCert, presents(t, testcert.NewCA(t, "others").Client(t, "b")), false},
		{"shared token", byToken, shared, true},
		{"token of another key", byToken, withClusterToken(tokenFile(t, stranger)), false},
		{"nothing", byToken, func(*conf.Relay) {}, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			h := start(t, append(tt.hub, gossiping("https://a.example/"))...)
			n := start(t, gossiping("https://b.example/"), tt.own, func(c *conf.Relay) {
				c.Connect.TLS.Insecure = true
				c.Cluster.Connect = append(c.Cluster.Connect, conf.Peers{{URL: h.url("moqt", "/")}}...)
			})
			if tt.peer {
				eventually(t, "both know each other", func() bool { return h.adverts() == 2 && n.adverts() == 2 })
				return
			}
			eventually(t, "refused twice", func() bool {
				return strings.Count(n.log.String(), `msg="cluster peer error; will retry"`) >= 2
			})
			if links := n.nodes(t).Nodes; h.adverts() != 1 || n.adverts() != 1 || len(links) != 1 || links[0].Links[0].State != "rejected" {
				t.Errorf("%d and %d adverts, links %+v, want one each and a rejected link", h.adverts(), n.adverts(), links)
			}
		})
	}
}

// A token in the peer's URL: any of a scope that is broad enough carries a link, both ways.
func TestLinkWithATokenInItsURL(t *testing.T) {
	k, keyFile := signer(t, "root")
	query := signed(t, k, time.Time{}, "")
	h := start(t, withKey(keyFile))
	n := start(t, func(c *conf.Relay) {
		c.Connect.TLS.Insecure = true
		c.Cluster.Connect = conf.Peers{{URL: h.url("moqt", "/"+query)}}
	})
	write(t, dial(t, h.url("moqt", "/"+query)).publish(t, "far", "video"), 0, "hello")
	write(t, dial(t, n.url("moqt", "/")).publish(t, "near", "video"), 0, "hello")
	eventually(t, "each knows both broadcasts", func() bool {
		return len(n.origin.Paths("", moq.Reader{})) == 2 && len(h.origin.Paths("", moq.Reader{})) == 2
	})
	expect(t, dial(t, n.url("https", "/")).view(t, "far", "video"), 0, "hello")
	expect(t, dial(t, h.url("https", "/"+query)).view(t, "near", "video"), 0, "hello")
}

// The server of the list knows who asks by the client certificate too, beside ?node=
func TestListIsAskedForWithTheCertificate(t *testing.T) {
	asked := make(chan string, 1)
	api := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case asked <- r.TLS.PeerCertificates[0].Subject.CommonName + " " + r.URL.Query().Get("node"):
		default:
		}
		io.WriteString(w, "[]")
	}))
	api.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	api.StartTLS()
	defer api.Close()
	start(t, presents(t, testcert.NewCA(t, "cluster").Client(t, "edge1")), func(c *conf.Relay) {
		c.Connect.TLS.Insecure = true
		c.Cluster.ConnectAPI, c.Cluster.Node = api.URL, "https://edge1.example/"
	})
	if got := <-asked; got != "edge1 https://edge1.example/" {
		t.Errorf("asked by %s", got)
	}
}

// A relay whose shared token has run out is back as soon as its file has another one.
func TestClusterTokenIsReplaced(t *testing.T) {
	k, keyFile := signer(t, "root")
	shared := tokenFile(t, k)
	h := start(t, withKey(keyFile), withClusterToken(shared))
	stranger, _ := signer(t, "stranger")
	mine := tokenFile(t, stranger)
	n := start(t, withClusterToken(mine), func(c *conf.Relay) {
		c.Connect.TLS.Insecure = true
		c.Cluster.Connect = append(c.Cluster.Connect, conf.Peers{{URL: h.url("moqt", "/")}}...)
	})
	eventually(t, "refused", func() bool { return strings.Contains(n.log.String(), "cluster peer error; will retry") })
	if err := os.Rename(shared, mine); err != nil {
		t.Fatal(err)
	}
	n.linked(t, 1)
	eventually(t, "the hub takes it for a peer", func() bool { return len(h.cluster.Links()) == 1 })
}

// What older configurations say of the cluster works, with a line that says what to write instead.
func TestOlderClusterSettings(t *testing.T) {
	n := start(t, func(c *conf.Relay) {
		c.Connect.TLS.Insecure = true
		c.Cluster.Connect = conf.Peers{{URL: "127.0.0.1:1"}}
		c.Cluster.Mesh = conf.Mesh{On: true, Node: "https://a.example/"}
	})
	n.logged(t, "DEPRECATED: pass --cluster-connect as a full URL", "DEPRECATED: cluster.mesh takes true or false")
	eventually(t, "the peer is dialled over https", func() bool {
		return slices.ContainsFunc(n.nodes(t).Nodes, func(o topology.Node) bool { return o.Node == "https://127.0.0.1:1/" })
	})
	eventually(t, "the relay announces itself", func() bool { return n.adverts() == 1 })
}

// Whoever may publish everything can still not have relays dial an address of its choice.
func TestForgedAdvertsAreIgnored(t *testing.T) {
	h := hub(t, gossiping("https://a.example/"))
	n := start(t, dialling(h), gossiping("https://b.example/"))
	eventually(t, "both know each other", func() bool { return h.adverts() == 2 && n.adverts() == 2 })
	forger := dial(t, n.url("moqt", "/"))
	forger.publish(t, ".internal/origins/https:/evil.example", "x")
	forger.publish(t, "shown", "x")
	eventually(t, "published", func() bool { return len(n.origin.Paths("shown", moq.Reader{})) == 1 })
	forged := func(known topology.Node) bool { return strings.Contains(known.Node, "evil") }
	if known := n.nodes(t).Nodes; n.adverts() != 2 || slices.ContainsFunc(known, forged) {
		t.Errorf("%d adverts, nodes %+v, want nothing of the forged one", n.adverts(), known)
	}
	if got := len(forger.Origin.Paths(".internal", moq.Reader{Hidden: true})); got > 1 {
		t.Errorf("a client is told of %d adverts, its own included", got)
	}
}
