package testfleet

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/token"
)

// Credentials of a control plane.
const (
	MeterKey    = "meter-0123456789abcdef"
	OperatorKey = "ok_0123456789abcdef"
	AdminKey    = "admin-0123456789abcdef"
)

// base is what every fleet has, wherever its configuration comes from: programs, and a client of its API.
type base struct {
	API     string       // the URL of the control API, without a final slash
	Client  *http.Client // the client for the API
	Account string       // the key of the account that OpenAccount has created
	Scope   string       // the scope of that account
	Bin     string       // the folder of the programs that are started from now on
	Env     []string     // additional variables of those programs
}

func (f *base) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(f.Bin, program), args...)
	cmd.Env = append(os.Environ(), f.Env...)
	return cmd
}

// Ask calls the API and decodes the response into into, unless that is nil. A string body is sent as it is, any other
// as JSON. A status outside 2xx is an error that includes the response.
func (f *base) Ask(method, path, key string, body, into any) error {
	status, answer, err := f.request(method, path, key, body)
	switch {
	case err != nil:
		return err
	case status/100 != 2:
		return fmt.Errorf("%s %s: %d %s: %s", method, path, status, http.StatusText(status), answer)
	case into == nil || status == http.StatusNoContent:
		return nil
	}
	return json.Unmarshal(answer, into)
}

func (f *base) request(method, path, key string, body any) (int, []byte, error) {
	var text bytes.Buffer
	if raw, ok := body.(string); ok {
		text.WriteString(raw)
	} else if body != nil {
		if err := json.NewEncoder(&text).Encode(body); err != nil {
			return 0, nil, err
		}
	}
	req, err := http.NewRequest(method, f.API+path, &text)
	if err != nil {
		return 0, nil, err
	}
	if key != "" {
		req.Header.Set("Authorization", "Bearer "+key)
	}
	req.Header.Set("Content-Type", "application/json")
	res, err := f.Client.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = res.Body.Close() }()
	answer, err := io.ReadAll(io.LimitReader(res.Body, 256<<20))
	return res.StatusCode, answer, err
}

// Try makes a call without a body, which the API may refuse, and returns the response.
func (f *base) Try(t *testing.T, method, path, key string) (status int, answer []byte) {
	t.Helper()
	status, answer, err := f.request(method, path, key, nil)
	must(t, err)
	return status, answer
}

// Must is like Ask, but fails the test on an error.
func (f *base) Must(t *testing.T, method, path, key string, body, into any) {
	t.Helper()
	if err := f.Ask(method, path, key, body, into); err != nil {
		t.Fatal(err)
	}
}

// Call is like Must, but returns the response as a JSON object.
func (f *base) Call(t *testing.T, method, path, key string, body any) (response map[string]any) {
	t.Helper()
	f.Must(t, method, path, key, body, &response)
	return response
}

// OpenAccount creates the fleet's account, and a stream with the given settings, whose id it returns.
func (f *base) OpenAccount(t *testing.T, stream string) (id string) {
	t.Helper()
	account := f.Call(t, "POST", "/v1/accounts", OperatorKey, "{}")
	f.Account, f.Scope = account["key"].(string), account["scope"].(string)
	return f.Call(t, "POST", "/v1/streams", f.Account, stream)["id"].(string)
}

// AwaitState waits until the fleet is up, degraded or down.
func (f *base) AwaitState(t *testing.T, want string) {
	t.Helper()
	testproc.Eventually(t, "fleet "+want, func() error {
		var status struct{ State string }
		if err := f.Ask("GET", "/v1/status", "", nil, &status); err != nil {
			return err
		}
		if status.State != want {
			return fmt.Errorf("it is %q", status.State)
		}
		return nil
	})
}

func adminClient(addr string) admin.Client {
	return admin.Client{URL: "http://" + addr, Key: func() string { return AdminKey }}
}

// awaitScope waits until a relay has loaded a scope file with the fleet's account.
func (f *base) awaitScope(t *testing.T, scopeFile, adminAddr string) {
	t.Helper()
	port := adminClient(adminAddr)
	testproc.Eventually(t, "the account is known from "+scopeFile, func() error {
		text, err := os.ReadFile(scopeFile)
		if err != nil {
			return err
		}
		file, err := token.ParseScopeFile(text)
		if err != nil {
			return err
		}
		state, err := port.State(t.Context())
		if _, listed := file.Scopes[f.Scope]; err == nil && (!listed || state.ScopeRev < file.Rev) {
			err = testproc.ErrNotYet
		}
		return err
	})
}

// AwaitPublisher waits until the API has heard from a relay that somebody publishes there.
func (f *base) AwaitPublisher(t *testing.T, node string) {
	t.Helper()
	testproc.Eventually(t, "publisher at "+node, func() error {
		var fleet struct {
			Regions []struct {
				Nodes []struct {
					ID         string
					Publishers map[string]int
				}
			}
		}
		if err := f.Ask("GET", "/v1/fleet", OperatorKey, nil, &fleet); err != nil {
			return err
		}
		for _, r := range fleet.Regions {
			for _, n := range r.Nodes {
				if n.ID == node && n.Publishers[f.Scope] > 0 {
					return nil
				}
			}
		}
		return fmt.Errorf("there are %v", fleet.Regions)
	})
}
