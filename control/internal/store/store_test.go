package store

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

func testAlerts(t *testing.T, s *Store) {
	must(t, s.change(t.Context(), "fill", func(tx *sql.Tx) error {
		_, err := tx.Exec(`WITH RECURSIVE c(n) AS (SELECT CAST(0 AS BIGINT) UNION ALL SELECT n+1 FROM c WHERE n < $1)
			INSERT INTO alerts (id, at_ms, body) SELECT CAST(n AS TEXT), $2 + n * 1000, '{"n":' || CAST(n AS TEXT) || '}' FROM c`, MaxAlerts+3, toMs(noon))
		return err
	}))
	const last = MaxAlerts + 4
	for _, body := range []string{`{"n":"last"}`, `{"n":"last","count":2}`} { // merged with its first
		must(t, s.AddAlert(t.Context(), fmt.Sprint(last), noon.Add(last*time.Second), json.RawMessage(body)))
	}
	got, err := s.Alerts(t.Context())
	must(t, err)
	if len(got) != MaxAlerts || string(got[0]) != `{"n":5}` || string(got[MaxAlerts-1]) != `{"n":"last","count":2}` {
		t.Errorf("%d alerts, from %s to %s", len(got), got[0], got[len(got)-1])
	}

	gone, err := json.Marshal(fleet.Alert{Type: fleet.PublisherGone, Scope: "tn_a"})
	must(t, err)
	must(t, s.AddAlert(t.Context(), "gone", noon.Add(2*last*time.Second), gone))
	got, err = s.Alerts(t.Context())
	must(t, err)
	if len(got) != MaxAlerts || string(got[0]) != `{"n":5}` {
		t.Errorf("after one about an account there are %d alerts, from %s", len(got), got[0])
	}
}

func testUsage(t *testing.T, s *Store) {
	records := []Usage{
		{ID: "a", Node: "n", Scope: "tn_a", Ended: noon, Duration: 1500 * time.Millisecond, Kind: "viewer", SentBytes: 5},
		{ID: "b", Node: "n", Scope: "tn_a", Ended: noon, Duration: time.Second, Kind: "viewer", SentBytes: 7, ReceivedBytes: 1},
		{ID: "c", Node: "n", Scope: "tn_a", Ended: noon.Add(time.Hour), Kind: "viewer"},
		{ID: "d", Node: "n", Scope: "tn_a", Ended: noon, Kind: "publisher"},
		{ID: "e", Node: "n", Scope: "tn_b", Ended: noon, Kind: "viewer"},
	}
	for _, want := range []int{len(records), 0} { // delivered twice
		if n, err := s.AddUsage(t.Context(), records); err != nil || n != want {
			t.Errorf("AddUsage = %d, %v, want %d", n, err, want)
		}
	}
	got, err := s.Totals(t.Context(), "tn_a", noon, noon.Add(time.Hour))
	want := []Total{{Kind: "publisher", Sessions: 1}, {Kind: "viewer", Sessions: 2, Duration: 2500 * time.Millisecond, SentBytes: 12, ReceivedBytes: 1}}
	if err != nil || !cmp.Equal(got, want) {
		t.Errorf("Totals = %v, %s", err, cmp.Diff(want, got))
	}

	cam, other := "st_"+strings.Repeat("a", 16), "st_"+strings.Repeat("b", 16)
	records = []Usage{
		{ID: "f", Scope: "tn_c", Ended: noon, Kind: "viewer", TokenID: TokenID(cam, "1"), SentBytes: 1},
		{ID: "g", Scope: "tn_c", Ended: noon, Kind: "viewer", TokenID: TokenID(cam, "2"), SentBytes: 2},
		{ID: "h", Scope: "tn_c", Ended: noon, Kind: "publisher", TokenID: TokenID(cam, "3")},
		{ID: "i", Scope: "tn_c", Ended: noon, Kind: "viewer", TokenID: TokenID(other, "4")},
		{ID: "j", Scope: "tn_c", Ended: noon, Kind: "viewer", TokenID: "abcdefghijklmnopqrstuvwxyz"}, // of an earlier release
	}
	_, err = s.AddUsage(t.Context(), records)
	must(t, err)
	q := UsageQuery{Scope: "tn_c", From: noon, To: noon.Add(time.Second), Streams: true}
	parts, err := s.Breakdown(t.Context(), q, 10)
	must(t, err)
	wantParts := []Part{
		{"tn_c", "", Total{Kind: "viewer", Sessions: 1}}, {"tn_c", cam, Total{Kind: "publisher", Sessions: 1}},
		{"tn_c", cam, Total{Kind: "viewer", Sessions: 2, SentBytes: 3}}, {"tn_c", other, Total{Kind: "viewer", Sessions: 1}},
	}
	if diff := cmp.Diff(wantParts, parts); diff != "" {
		t.Errorf("by stream (-want +got):\n%s", diff)
	}
	for _, r := range records[:3] {
		if got := StreamOfToken(r.TokenID); got != cam {
			t.Errorf("token %s is for stream %q, want %s", r.TokenID, got, cam)
		}
	}
	parts, err = s.Breakdown(t.Context(), UsageQuery{All: true, From: noon, To: noon.Add(time.Second)}, 4)
	if err != nil || len(parts) != 4 || parts[0].Scope != "tn_a" || parts[3].Scope != "tn_c" {
		t.Errorf("by account = %+v, %v, want the first 4 of 5", parts, err)
	}
}

func testBackup(t *testing.T, from, to *Store) {
	t.Helper()
	addStream(t, from, ptr(int64(1)), nil)
	ask(t, from, viewer("a1", "a", noon), "")
	must(t, from.Kick(t.Context(), noon, "", "a1"))
	ask(t, from, viewer("b1", "b", noon), "")
	must(t, from.Members().InviteWith(t.Context(), noon, "hub", apitypes.InviteRequest{Region: "hub", Transit: true, Prices: apitypes.Prices{Viewers: new(0.0125)}}, noon.Add(time.Hour)))
	must(t, joinAs(t, from, "hub", "hub", noon))
	addMember(t, from, "edge", noon)
	name, err := from.Identity(t.Context())
	must(t, err)
	_, err = from.AddSigningKey(t.Context(), SigningKey{ID: "k", JWK: `{"d":"x"}`, Created: noon}, time.Hour, time.Hour)
	must(t, err)
	must(t, from.AddAlert(t.Context(), "1", noon, json.RawMessage(`{"a":"ü"}`)))
	must(t, from.Receipts().Save(t.Context(), receipt("sealed", noon)))

	var copied bytes.Buffer
	must(t, from.Backup(t.Context(), noon, &copied))
	for _, cut := range []int{0, 1, copied.Len() / 2, copied.Len() - 4} {
		if err := to.Restore(t.Context(), noon, bytes.NewReader(copied.Bytes()[:cut])); err == nil {
			t.Errorf("%d of %d bytes of a backup are taken", cut, copied.Len())
		}
	}
	must(t, to.Restore(t.Context(), noon, bytes.NewReader(copied.Bytes())))
	if again, err := to.Identity(t.Context()); err != nil || again != name {
		t.Errorf("store %s is called %s once it is restored, %v", name, again, err)
	}
	want, err := from.Shared(t.Context())
	must(t, err)
	got, err := to.Shared(t.Context())
	must(t, err)
	if got.Revisions.Scope <= want.Revisions.Scope || got.Revisions.Routes <= want.Revisions.Routes {
		t.Errorf("revisions %+v became %+v: agents would keep what they have", want.Revisions, got.Revisions)
	}
	got.Revisions, want.Restored, want.Unconfirmed = want.Revisions, noon, true
	want.Routes[0].Public, want.Routes[0].Unconfirmed = false, true
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("restored (-want +got):\n%s", diff)
	}
	if got, err := to.Receipts().Answer(t.Context(), noon, "r"); got != "sealed" {
		t.Errorf("the receipt is restored as %q, %v", got, err)
	}
	if got := ask(t, to, viewer("c1", "c", noon), "c"); got != "1" {
		t.Errorf("the seat of b is not restored: c is %s", got)
	}
	if err := to.Restore(t.Context(), noon, bytes.NewReader(copied.Bytes())); !errors.Is(err, ErrNotEmpty) {
		t.Errorf("a store is restored over what it holds: %v", err)
	}
}

func TestBackup(t *testing.T) {
	dir := t.TempDir()
	testBackup(t, open(t, filepath.Join(dir, "a")), open(t, filepath.Join(dir, "b")))
}

func TestNewerSchemaIsRefused(t *testing.T) {
	s := open(t, filepath.Join(t.TempDir(), "db"))
	_, err := s.write.Exec(`INSERT INTO goose_db_version (version_id, is_applied) VALUES (999, 1)`)
	must(t, err)
	var newer *NewerError
	if err := s.Migrate(t.Context()); !errors.As(err, &newer) || newer.Found != 999 {
		t.Errorf("Migrate = %v, want a refusal", err)
	}
}

func TestOpenRefusals(t *testing.T) {
	for _, at := range []string{"", filepath.Join(t.TempDir(), "none", "db"), "postgres://u:hidden@h:port/x", "postgres://u:hidden@h/x?sslmode=often"} {
		if _, err := Open(at); err == nil || strings.Contains(err.Error(), "hidden") {
			t.Errorf("Open(%s) = %v, want an error without the password", at, err)
		}
	}
}

func TestFileIsPrivate(t *testing.T) {
	at := filepath.Join(t.TempDir(), "db")
	open(t, at)
	if info, err := os.Stat(at); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the store is %v, %v, want 0600: it holds signing keys", info.Mode(), err)
	}
}
