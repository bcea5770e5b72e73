package member

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/service/member/memberconf"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
)

const oldKey, newKey = "old-key-0123456789abcdef", "new-key-0123456789abcdef"

// fakeAPI takes reports with newKey.
type fakeAPI struct {
	mu      sync.Mutex
	reports []apitypes.ServiceReport
}

func (a *fakeAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	w := httptest.NewRecorder()
	var report apitypes.ServiceReport
	if r.Header.Get("Authorization") != "Bearer "+newKey || r.URL.Path != "/below/v1/fleet/services/hls1/report" || json.NewDecoder(r.Body).Decode(&report) != nil {
		w.WriteHeader(http.StatusUnauthorized)
	} else {
		a.reports = append(a.reports, report)
	}
	_, err := w.WriteString("{}")
	return w.Result(), err
}

func TestReportsFollowTheKeyFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file, api, log, began := filepath.Join(t.TempDir(), "key"), new(fakeAPI), new(testlog.Log), time.Now()
		write := func(key string) {
			if err := os.WriteFile(file, []byte(key), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		write(oldKey)
		m, err := New(t.Context(), memberconf.Config{ID: "hls1", Region: "east"}, Service{
			Kind: apitypes.HLSService, API: memberconf.API{URL: "https://api.test/below/", KeyFile: file}, Transport: api, Log: log.Logger(),
			Ready: func() error { return errors.New("no relay") }, Describe: func(*apitypes.ServiceReport) {},
			Sent: func() uint64 { return uint64(time.Since(began).Microseconds()) },
		})
		if err != nil {
			t.Fatal(err)
		}
		stop := m.Start(t.Context())
		time.Sleep(5*time.Minute + time.Second)
		for _, key := range []string{newKey, ""} {
			write(key)
			time.Sleep(reportPeriod)
		}
		stop()
		if r := api.reports; len(r) != 2 || r[0].Region != "east" || r[0].Unready != "no relay" || r[0].SendMbps != 8 {
			t.Errorf("reports: %+v", r)
		}
		if said := log.String(); strings.Count(said, "no report") != 1 || !strings.Contains(said, "key not read") || strings.Contains(said, "0123456789") {
			t.Errorf("the log:\n%s", said)
		}
	})
}
