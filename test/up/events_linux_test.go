//go:build e2e

package up

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// ask calls the API, or another service on the same port, and returns the status and the body.
func (m *upMachine) ask(t *testing.T, method, path, key, retryKey, body string) (int, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, m.API+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+key)
	if retryKey != "" {
		r.Header.Set("Idempotency-Key", retryKey)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	answer, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(answer)
}

// awaitEvent repeats a call for an event until it gets a status, and returns the body.
func (m *upMachine) awaitEvent(t *testing.T, want int, retryKey, body string) (answer string) {
	t.Helper()
	testproc.Eventually(t, fmt.Sprint("an event gets ", want), func() error {
		var status int
		status, answer = m.ask(t, "POST", "v1/streams/"+m.Stream+"/events", m.AccountKey, retryKey, body)
		if status != want {
			return fmt.Errorf("%d %s", status, answer)
		}
		return nil
	})
	return answer
}

func TestTimedEvents(t *testing.T) {
	t.Parallel()
	m := newUpMachine(t)
	m.start(t, append([]string{"up"}, m.ports...)...)
	const value = `{"name":"<b>\"Zoë\"\n","cents":12345678901234567890}`
	const bid = `{"type":"bid","duration_ms":3600000,"value":` + value + `}`
	if answer := m.awaitEvent(t, http.StatusConflict, "", bid); !strings.Contains(answer, `"not_live"`) {
		t.Errorf("without an encoder: %s", answer)
	}
	m.stream(t)
	first := m.awaitEvent(t, http.StatusCreated, "first bid", bid)
	m.killPart(t, "control")
	if again := m.awaitEvent(t, http.StatusCreated, "first bid", bid); again != first {
		t.Errorf("a retry after a crash gets %s, and the first attempt got %s", again, first)
	}

	var placed struct {
		ID     string
		TimeMs int64 `json:"time_ms"`
	}
	if err := json.Unmarshal([]byte(first), &placed); err != nil {
		t.Fatal(err)
	}
	_, viewer, _ := strings.Cut(m.Watch, "#token=")
	broadcast := "tn_" + strings.Split(m.AccountKey, "_")[1] + "/live"
	testproc.Eventually(t, "the restarted API publishes the event", func() error {
		_, object := m.ask(t, "GET", "fetch/"+sidepath.Events.Path(broadcast)+"/events?jwt="+viewer, viewer, "", "")
		records, _, err := events.Parse([]byte(object))
		if err != nil {
			return fmt.Errorf("%s: %w", object, err)
		}
		if len(records) != 1 {
			t.Fatalf("the events are %s", object)
		}
		e, _ := records[0].Event()
		if e.ID != placed.ID || string(e.Value) != value || records[0].Time.Milliseconds() != placed.TimeMs {
			t.Fatalf("the answer was %s, and the event is %s", first, object)
		}
		return nil
	})

	m.awaitEvent(t, http.StatusRequestEntityTooLarge, "", `{"type":"a","value":"`+strings.Repeat("x", events.MaxValue)+`"}`)
	m.awaitEvent(t, http.StatusConflict, "", fmt.Sprintf(`{"type":"a","id":%q}`, placed.ID))
	m.awaitEvent(t, http.StatusBadRequest, "", fmt.Sprintf(`{"type":"a","time_ms":%d}`, placed.TimeMs+7_200_000))

	testproc.Eventually(t, "an operator adds an event", func() error {
		status, answer := m.ask(t, "POST", "v1/streams/"+m.Stream+"/events", m.OperatorKey, "", bid)
		if status != http.StatusCreated {
			return fmt.Errorf("%d %s", status, answer)
		}
		return nil
	})
	if _, trail := m.ask(t, "GET", "v1/changes", m.OperatorKey, "", ""); strings.Count(trail, "add-event") != 1 {
		t.Errorf("the audit trail has other events than the operator's: %s", trail)
	}
}
