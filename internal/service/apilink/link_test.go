package apilink

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/service/memberconf"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
)

const oldKey, newKey = "old-key-0123456789abcdef", "new-key-0123456789abcdef"

// rig is a service, and an API that takes its calls with newKey.
type rig struct {
	t       *testing.T
	cfg     memberconf.Config
	service Service
	log     *testlog.Log

	mu       sync.Mutex // guards what follows
	answer   string     // to polls
	receipt  string     // the answer to uploads
	status   int
	targets  []string
	polls    []apitypes.ServicePoll
	sessions []string // the lists that were uploaded
	applied  []apitypes.ServiceState
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, cfg: memberconf.Config{ID: "hls1", Region: "east"}, log: new(testlog.Log)}
	r.answer, r.receipt, r.status = `{"rev":"1"}`, `{"stored":true,"inventory":{"seq":1}}`, http.StatusOK
	dir := t.TempDir()
	r.service = Service{
		Kind: apitypes.HLSService, API: memberconf.API{URL: "https://api.test/below/", KeyFile: filepath.Join(dir, "key")},
		ScopeFile: filepath.Join(dir, "scope.json"), SessionLog: filepath.Join(dir, "sessions.jsonl"), Transport: r, Log: r.log.Logger(),
		Ready: func() error { return nil }, Describe: func(*apitypes.ServiceReport) {},
		Apply: func(s apitypes.ServiceState) { r.with(func() { r.applied = append(r.applied, s) }) },
	}
	r.write(r.service.API.KeyFile, newKey)
	return r
}

func (r *rig) with(do func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	do()
}

func (r *rig) RoundTrip(req *http.Request) (*http.Response, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	w := httptest.NewRecorder()
	if req.Header.Get("Authorization") != "Bearer "+newKey {
		w.WriteHeader(http.StatusUnauthorized)
		return w.Result(), nil
	}
	var sent struct {
		apitypes.ServicePoll
		Sessions json.RawMessage
	}
	if err := json.NewDecoder(req.Body).Decode(&sent); err != nil {
		return nil, err
	}
	r.targets = append(r.targets, req.URL.RequestURI())
	answer := r.receipt
	if strings.HasSuffix(req.URL.Path, apitypes.PollPath) {
		r.polls, answer = append(r.polls, sent.ServicePoll), r.answer
	} else if sent.Sessions != nil {
		r.sessions = append(r.sessions, string(sent.Sessions))
	}
	w.WriteHeader(r.status)
	_, err := io.WriteString(w, answer)
	return w.Result(), err
}

func (r *rig) write(file, content string) {
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

// start returns between two polls.
func (r *rig) start() (l *Link, stop func()) {
	l, err := New(r.cfg, r.service)
	if err != nil {
		r.t.Fatal(err)
	}
	stop = l.Start(r.t.Context())
	time.Sleep(defaultPeriod / 2)
	return l, stop
}

// next answers the next poll.
func (r *rig) next(answer string) {
	r.with(func() { r.answer = answer })
	synctest.Sleep(defaultPeriod)
}

func (r *rig) expectScopeFile(want string) {
	r.t.Helper()
	if got, err := os.ReadFile(r.service.ScopeFile); string(got) != want {
		r.t.Errorf("the scope file is %s, want %s: %v", got, want, err)
	}
}

func scopes(rev int) string { return fmt.Sprintf(`{"rev":%d,"keys":[],"scopes":{"tn_a":{}}}`, rev) }

func TestReadinessIsReportedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, began := newRig(t), time.Now()
		r.service.Ready = func() error {
			if time.Since(began) < defaultPeriod/4 {
				return errors.New("no relay")
			}
			return nil
		}
		_, stop := r.start()
		stop()
		if p := r.polls; len(p) != 2 || p[0].Report.Unready == "" || p[1].Report.Unready != "" {
			t.Errorf("polls within half a period: %+v", p)
		}
	})
}

func TestPollsFollowTheKeyFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, began := newRig(t), time.Now()
		r.service.Ready = func() error { return errors.New("no relay") }
		r.service.Sent = func() uint64 { return uint64(time.Since(began).Microseconds()) }
		r.write(r.service.API.KeyFile, oldKey)
		_, stop := r.start()
		time.Sleep(5 * time.Minute)
		for _, key := range []string{newKey, ""} {
			r.write(r.service.API.KeyFile, key)
			time.Sleep(defaultPeriod)
		}
		stop()
		if p := r.polls; len(p) != 2 || p[0].Report.Region != "east" || p[0].Report.Unready != "no relay" || p[0].Report.SendMbps != 8 {
			t.Errorf("polls: %+v", p)
		}
		if r.targets[0] != "/below/v1/fleet/poll?service=hls1" {
			t.Errorf("calls: %q", r.targets)
		}
		if said := r.log.String(); strings.Count(said, `msg="no report`) != 1 || !strings.Contains(said, "key not read") || strings.Contains(said, "0123456789") {
			t.Errorf("the log:\n%s", said)
		}
	})
}

func TestStateIsKeptUntilItChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.answer = `{"rev":"a","scope_file":` + scopes(1) + `,"public":{"rev":7},"limits":{"full":{"tn_a":true}}}`
		_, stop := r.start()
		r.next(`{"rev":"b","scope_file":` + scopes(2) + `}`)
		r.next(`{"warning":"the store is down"}`)
		r.next(`{}`)
		r.write(r.service.ScopeFile, "damaged")
		r.next(`<html>`)
		r.expectScopeFile(scopes(2))
		r.next(`{"rev":"c","scope_file":[],"limits":{}}`)
		r.expectScopeFile(scopes(2))
		stop()

		var revs []string
		for _, p := range r.polls {
			revs = append(revs, p.Rev)
		}
		if !slices.Equal(revs, []string{"", "a", "b", "b", "b", "b"}) || r.polls[0].HasAccounts || !r.polls[1].HasAccounts {
			t.Errorf("polls: %+v", r.polls)
		}
		if s := r.applied; len(s) != 3 || s[2].Public != s[0].Public || !s[1].Limits.Full["tn_a"] || s[2].Limits.Full != nil {
			t.Errorf("applied: %+v", s)
		}
		for _, want := range []string{"the store is down", "like no control API", "scope file not written"} {
			if !strings.Contains(r.log.String(), want) {
				t.Errorf("the log lacks %q:\n%s", want, r.log)
			}
		}
	})
}

func TestOlderAPI(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.status = http.StatusNotFound
		r.write(r.service.ScopeFile, scopes(1))
		r.write(r.service.SessionLog, `{"id":"first"}`+"\n")
		l, stop := r.start()
		<-l.Started()
		r.expectScopeFile(scopes(1))
		r.with(func() {
			if !r.polls[0].HasAccounts || len(r.applied) > 0 || !strings.Contains(r.log.String(), "upgrade the API first") {
				t.Errorf("polls %+v, applied %+v, and the log:\n%s", r.polls, r.applied, r.log)
			}
			r.status, r.receipt = http.StatusOK, `{}` // a proxy's answer
		})
		time.Sleep(time.Minute)
		r.with(func() { r.receipt, r.sessions = `{"stored":true}`, nil })
		time.Sleep(time.Minute)
		r.write(r.service.SessionLog, `{"id":"first"}`+"\n"+`{"id":"last"}`+"\n")
		stop()
		if s := r.sessions; len(s) != 2 || !strings.Contains(s[0], "first") || !strings.Contains(s[1], "last") {
			t.Errorf("uploaded after the upgrade: %q", s)
		}
	})
}

func TestPollsGoOnWhileTheServiceHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, disk := newRig(t), make(chan struct{})
		r.service.Apply = func(apitypes.ServiceState) { <-disk }
		_, stop := r.start()
		r.next(`{"rev":"2"}`)
		r.next(`{"rev":"3","scope_file":` + scopes(3) + `}`)
		r.expectScopeFile(scopes(3))
		close(disk)
		stop()
	})
}

// Such an archive has a separate agent for its scope file and its session log.
func TestArchiveWithoutAnID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.cfg = memberconf.Config{}
		if l, err := New(r.cfg, r.service); l != nil || err != nil {
			t.Fatalf("another service has a link: %v", err)
		}
		var orders apitypes.ArchiveOrders
		r.service.Inventory = func(ctx context.Context, send SendInventory) (err error) {
			orders, err = send(ctx, apitypes.Inventory{Archive: "one"})
			return err
		}
		r.write(r.service.SessionLog, `{"id":"first"}`+"\n")
		l, stop := r.start()
		<-l.Started()
		stop()
		if !slices.Equal(r.targets, []string{"/below/v1/fleet/poll", "/below/v1/fleet/upload"}) || r.polls[0].WantsScopeFile || orders.Seq != 1 {
			t.Errorf("calls %q, polls %+v, receipt %+v", r.targets, r.polls, orders)
		}
	})
}
