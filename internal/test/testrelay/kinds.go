package testrelay

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// Kind is an implementation of the relay: what changes from one to another.
type Kind struct {
	// Program finds the executable, building it when it is ours.
	Program func(*testing.T) string
	// Config is the file that starts it.
	Config func(Config) string
	// Versions are the moq-lite versions it speaks by default; OptIn those it speaks when told to.
	Versions, OptIn []string
	Newest          int      // draft of moq-transport in which our client gets all from it; 14 and later
	Drafts          []string // those in which @moq/net gets all from it
}

// Config is what a cell may choose about its relay.
type Config struct {
	Versions []string // nothing = the relay's own default
	Public   string   // pattern of what anybody may do; nothing = everything
	Timeout  string   // of handshake and SETUP; nothing = the default
	Drain    string   // how long sessions may stay at shutdown; nothing = the default
	Full     bool     // our relay takes no viewers
	Key      string   // file of the key for tokens; if set, nothing is public
	More     string   // further sections of the file
	Addr     string   // UDP and TCP, chosen by Start
	Rewind   bool     // anybody may read replays
	tcp      string   // plain qmux over TCP, chosen by Start
	unix     string   // the same over a Unix socket, chosen by Start
}

var Kinds = map[string]Kind{
	"ours": {
		Program:  func(t *testing.T) string { return testproc.Program(t, "moqmesh-relay") },
		Config:   NewerConfig,
		Versions: LiteVersions(1, 6),
		Newest:   22,
		Drafts:   Drafts(14, 22),
		OptIn:    []string{"moq-lite-06-wip"},
	},
	"rust": {
		Newest:   22,
		Program:  func(t *testing.T) string { return testproc.Peer(t, "moq-relay") },
		Config:   NewerConfig,
		Versions: LiteVersions(1, 6),
	},
	"rust-0.14.12": {
		Program:  func(t *testing.T) string { return testproc.Peer(t, "moq-relay-0.14.12") },
		Config:   olderConfig,
		Versions: LiteVersions(1, 5),
		OptIn:    []string{"moq-lite-06-wip"},
	},
}

const (
	Rust      = "rust"
	RustOlder = "rust-0.14.12"
)

// LiteVersions names the moq-lite versions of a range, both ends included.
func LiteVersions(from, to int) (names []string) {
	for v := from; v <= to; v++ {
		names = append(names, fmt.Sprintf("moq-lite-%02d", v))
	}
	return names
}

// Drafts names versions of moq-transport, both ends included.
func Drafts(from, to int) (names []string) {
	for v := from; v <= to; v++ {
		names = append(names, fmt.Sprintf("moq-transport-%d", v))
	}
	return names
}

// NewerConfig is a file in the dialect of our relay and moq-relay 0.17.
func NewerConfig(c Config) string {
	var b strings.Builder
	if c.Drain != "" {
		fmt.Fprintf(&b, "drain_timeout = %q\n", c.Drain)
	}
	fmt.Fprintf(&b, "[listen]\nbind = %q\ntls.generate = [\"localhost\"]\n", c.Addr)
	if c.tcp != "" {
		fmt.Fprintf(&b, "tcp.bind = %q\nunix.bind = %q\n", c.tcp, c.unix)
	}
	if len(c.Versions) > 0 {
		fmt.Fprintf(&b, "version = [%s]\n", quoted(c.Versions))
	}
	if c.Timeout != "" {
		fmt.Fprintf(&b, "timeout = %q\n", c.Timeout)
	}
	auth := fmt.Sprintf("public = %q", cmp.Or(c.Public, "**"))
	if c.Key != "" {
		auth = fmt.Sprintf("key = %q", c.Key)
	}
	fmt.Fprintf(&b, "%s[web.http]\nlisten = %q\n[auth]\n%s\n", c.More, c.Addr, auth)
	if c.Rewind {
		b.WriteString("public_subscribe = \"**/.rewind/*\"\n")
	}
	if c.Full { // by the least that it does, and for good
		b.WriteString("[admission]\nbusy = 1e-9\nbusy_for = \"0s\"\nclear = 1e-12\nclear_for = \"1h\"\n")
	}
	return b.String()
}

// olderConfig is a file in the dialect of moq-relay 0.14.
func olderConfig(c Config) string {
	var b strings.Builder
	fmt.Fprintf(&b, "[server]\nbind = %q\ntls.generate = [\"localhost\"]\n", c.Addr)
	if c.tcp != "" {
		fmt.Fprintf(&b, "tcp.bind = %q\nunix.bind = %q\n", c.tcp, c.unix)
	}
	if len(c.Versions) > 0 {
		fmt.Fprintf(&b, "version = [%s]\n", quoted(c.Versions))
	}
	fmt.Fprintf(&b, "[web.http]\nlisten = %q\n[auth]\npublic = %q\n", c.Addr, strings.TrimSuffix(c.Public, "/**"))
	return b.String()
}

func quoted(names []string) string {
	return `"` + strings.Join(names, `", "`) + `"`
}

// sockets chooses where the plain listeners are.
func (c *Config) sockets(t *testing.T) {
	t.Helper()
	dir, err := os.MkdirTemp("", "moq") // a socket's path has to be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	c.tcp, c.unix = testproc.FreeAddr(t), filepath.Join(dir, "relay.sock")
}

// Chosen names the relay under test, by MOQMESH_INTEROP_RELAY.
func Chosen() string { return cmp.Or(os.Getenv("MOQMESH_INTEROP_RELAY"), "ours") }

func chosenKind(t *testing.T) Kind {
	t.Helper()
	k, ok := Kinds[Chosen()]
	if !ok {
		t.Fatalf("MOQMESH_INTEROP_RELAY=%q: want ours, rust or rust-0.14.12", Chosen())
	}
	return k
}
