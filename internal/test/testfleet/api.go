package testfleet

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// Credentials of a control plane.
const (
	MeterKey    = "meter-0123456789abcdef"
	OperatorKey = "ok_0123456789abcdef"
	AdminKey    = "admin-0123456789abcdef"
)

// Ask calls the API and decodes the response into into, unless that is nil. A string body is sent as it is, any other
// as JSON. A status outside 2xx is an error that includes the response.
func (f *Fleet) Ask(method, path, key string, body, into any) error {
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

func (f *Fleet) request(method, path, key string, body any) (int, []byte, error) {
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
func (f *Fleet) Try(t *testing.T, method, path, key string) (status int, answer []byte) {
	t.Helper()
	status, answer, err := f.request(method, path, key, nil)
	must(t, err)
	return status, answer
}

// Must is like Ask, but fails the test on an error.
func (f *Fleet) Must(t *testing.T, method, path, key string, body, into any) {
	t.Helper()
	if err := f.Ask(method, path, key, body, into); err != nil {
		t.Fatal(err)
	}
}

// Call is like Must, but returns the response as a JSON object.
func (f *Fleet) Call(t *testing.T, method, path, key string, body any) (response map[string]any) {
	t.Helper()
	f.Must(t, method, path, key, body, &response)
	return response
}

// OpenAccount creates the fleet's account, and a stream with the given settings, whose id it returns.
func (f *Fleet) OpenAccount(t *testing.T, stream string) (id string) {
	t.Helper()
	account := f.Call(t, "POST", "/v1/accounts", OperatorKey, `{"max_transcoded_streams": null}`)
	f.Account, f.Scope = account["key"].(string), account["scope"].(string)
	return f.Call(t, "POST", "/v1/streams", f.Account, stream)["id"].(string)
}

// AwaitState waits until the fleet is up, degraded or down.
func (f *Fleet) AwaitState(t *testing.T, want string) {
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

// StartServices starts services, and waits until the API lists that many as up.
func (f *Fleet) StartServices(t *testing.T, services ...*Part) {
	t.Helper()
	f.Start(t, services...)
	testproc.Eventually(t, "the API lists the services as up", func() error {
		listed := fmt.Sprint(f.Call(t, "GET", "/v1/fleet", OperatorKey, nil)["services"])
		if strings.Count(listed, "status:up") != len(services) {
			return errors.New(listed)
		}
		return nil
	})
}

// AwaitPublisher waits until the API has heard from a relay that somebody publishes there.
func (f *Fleet) AwaitPublisher(t *testing.T, node string) {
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
