package control

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
)

// TestMain fails if a server leaves a goroutine behind.
func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// Credentials of the tests.
const (
	testMeter    = "meter-key-0123456789abcdef"
	testOperator = "ok_0123456789abcdef0123456789"
)

var discard = slog.New(slog.DiscardHandler)

// instance is a running API.
type instance struct {
	t    testing.TB
	s    *Server
	url  string
	log  *testlog.Log
	stop func() // stops it and waits

	client *http.Client // nil = http.DefaultClient
}

// settings returns a configuration with one relay, no fleet file, and a new store.
func settings(t testing.TB) conf.Control {
	cfg := conf.Default()
	cfg.Listen, cfg.InternalListen = "127.0.0.1:0", "127.0.0.1:0"
	cfg.Relays = []string{"https://relay.example", "https://other.example/below/"}
	cfg.Store = newStore(t)
	cfg.MeterKeyFile = write(t, "meter.key", testMeter+"\n")
	cfg.OperatorKeyFile = write(t, "operators", "# ours\n"+testOperator+"\n")
	cfg.CallsPerAddress, cfg.WrongKeysPerAddress, cfg.Account.Calls = 0, 0, 0
	return cfg
}

// emptyStore is an SQLite file with the current schema and no data.
var emptyStore struct {
	sync.Mutex
	content []byte
}

// newStore returns the path of a copy of emptyStore. Under the race detector, migrating takes longer than most tests.
func newStore(t testing.TB) string {
	t.Helper()
	emptyStore.Lock()
	defer emptyStore.Unlock()
	if emptyStore.content == nil {
		at := filepath.Join(t.TempDir(), "empty.db")
		s, err := store.Open(at)
		if err == nil {
			err = errors.Join(s.Migrate(t.Context()), s.Close())
		}
		if err == nil {
			emptyStore.content, err = os.ReadFile(at)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return write(t, "store.db", string(emptyStore.content))
}

func write(t testing.TB, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// start runs an API until the test ends.
func start(t testing.TB, cfg conf.Control) *instance {
	t.Helper()
	said := new(testlog.Log)
	i := startWith(t, cfg, slog.New(slog.NewTextHandler(said, &slog.HandlerOptions{Level: slog.LevelDebug})))
	i.log = said
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s said:\n%s", i.url, said.String())
		}
	})
	return i
}

func startWith(t testing.TB, cfg conf.Control, log *slog.Logger) *instance {
	t.Helper()
	i := &instance{t: t}
	s, err := New(t.Context(), cfg, log)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Listen(); err != nil {
		t.Fatal(err)
	}
	i.s, i.url = s, "http://"+s.Addrs()["public"]
	if len(cfg.TLSCert) > 0 {
		i.url = "https://" + s.Addrs()["public"]
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	i.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("Run = %v", err)
		}
	})
	t.Cleanup(i.stop)
	return i
}

// answer is a response.
type answer struct {
	t      testing.TB
	status int
	header http.Header
	body   string
}

// call makes a request; key and body may be empty.
func (i *instance) call(method, path, key, body string, headers ...string) answer {
	i.t.Helper()
	r, err := http.NewRequest(method, i.url+path, strings.NewReader(body))
	if err != nil {
		i.t.Fatal(err)
	}
	if key != "" {
		r.Header.Set("Authorization", "Bearer "+key)
	}
	for n := 0; n+1 < len(headers); n += 2 {
		r.Header.Set(headers[n], headers[n+1])
	}
	client := i.client
	if client == nil {
		client = http.DefaultClient
	}
	res, err := client.Do(r)
	if err != nil {
		i.t.Fatal(err)
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		i.t.Fatal(err)
	}
	return answer{i.t, res.StatusCode, res.Header, string(b)}
}

// want ends the test if the status differs.
func (a answer) want(status int) answer {
	a.t.Helper()
	if a.status != status {
		a.t.Fatalf("status %d, want %d: %s", a.status, status, a.body)
	}
	return a
}

// read decodes the response.
func read[T any](a answer) (v T) {
	a.t.Helper()
	if err := json.Unmarshal([]byte(a.body), &v); err != nil {
		a.t.Fatalf("%v: %s", err, a.body)
	}
	return v
}

// account creates an account and returns its scope and key.
func (i *instance) account() (scope, key string) {
	i.t.Helper()
	v := read[struct{ Scope, Key string }](i.call("POST", "/v1/accounts", testOperator, "").want(201))
	return v.Scope, v.Key
}

// stream creates a stream.
func (i *instance) stream(key, settings string) string {
	i.t.Helper()
	return read[Stream](i.call("POST", "/v1/streams", key, settings).want(201)).ID
}

// eventually waits for a condition.
func eventually(t testing.TB, what string, so func() bool) {
	t.Helper()
	for deadline := time.Now().Add(30 * time.Second); !so(); {
		if time.Now().After(deadline) {
			t.Fatalf("not within 30 s: %s", what)
		}
		time.Sleep(20 * time.Millisecond)
	}
}
