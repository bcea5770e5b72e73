package testfleet

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"testing"
)

// Ask calls the API and decodes the response into into, unless that is nil. A string body is sent as it is, any other
// as JSON. A status outside 2xx is an error that includes the response.
func (f *Site) Ask(method, path, key string, body, into any) error {
	var text bytes.Buffer
	if raw, ok := body.(string); ok {
		text.WriteString(raw)
	} else if body != nil {
		if err := json.NewEncoder(&text).Encode(body); err != nil {
			return err
		}
	}
	req, err := http.NewRequest(method, f.API+path, &text)
	if err != nil {
		return err
	}
	if key != "" {
		req.Header.Set("Authorization", "Bearer "+key)
	}
	req.Header.Set("Content-Type", "application/json")
	res, err := f.Client.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = res.Body.Close() }()
	answer, err := io.ReadAll(io.LimitReader(res.Body, 256<<20))
	switch {
	case err != nil:
		return err
	case res.StatusCode/100 != 2:
		return fmt.Errorf("%s %s: %s: %s", method, path, res.Status, answer)
	case into == nil || res.StatusCode == http.StatusNoContent:
		return nil
	}
	return json.Unmarshal(answer, into)
}

// Must is like Ask, but fails the test on an error.
func (f *Site) Must(t *testing.T, method, path, key string, body, into any) {
	t.Helper()
	if err := f.Ask(method, path, key, body, into); err != nil {
		t.Fatal(err)
	}
}

// Call is like Must, but returns the response as a JSON object.
func (f *Site) Call(t *testing.T, method, path, key string, body any) (response map[string]any) {
	t.Helper()
	f.Must(t, method, path, key, body, &response)
	return response
}

// OpenAccount creates the site's account, and a stream with the given settings, whose id it returns.
func (f *Site) OpenAccount(t *testing.T, stream string) (id string) {
	t.Helper()
	account := f.Call(t, "POST", "/v1/accounts", OperatorKey, "{}")
	f.Account, f.Scope = account["key"].(string), account["scope"].(string)
	return f.Call(t, "POST", "/v1/streams", f.Account, stream)["id"].(string)
}

// StartAPI starts only the control API, with another fleet file and more variables, for tests that put load on it.
// It serves plain HTTP, and the site's client reuses connections.
func StartAPI(t *testing.T, fleetFile string, env ...string) *Site {
	t.Helper()
	f := NewSite(t)
	f.API, f.Env = "http://"+f.Addr[APIHost], env
	f.Client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 3000}}
	t.Cleanup(f.Client.CloseIdleConnections)
	f.Write(t, APIHost, "etc/moqmesh/fleet.json", fleetFile)
	for _, key := range []string{"tls.cert", "tls.key", "tls.root"} {
		f.Rewrite(t, APIHost, "control.toml", key, "# "+key)
	}
	f.StartControl(t)
	return f
}
