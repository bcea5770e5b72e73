//go:build e2e

package access

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/token"
)

// joinedRelay has the credentials of a relay that has joined the fleet, and signs itself every right that a token can name.
type joinedRelay struct {
	id, key, jwt string
	session      connection
	viewers      []*credential // that it has reported
}

func (w *world) join() {
	signer, err := token.GenerateKey("ES256", token.MemberKeyPrefix+rand.Text(), nil)
	w.must(err)
	public, err := signer.Public()
	w.must(err)
	all, err := token.ParsePatterns([]string{"**", "**/.rewind/*"})
	w.must(err)
	m := &joinedRelay{key: "mk_" + rand.Text()}
	m.jwt, err = signer.Sign(token.Claims{Scope: token.Scope{Publish: all, Subscribe: all}, Cluster: true, Expires: time.Now().Add(time.Hour)})
	w.must(err)
	var answer struct{ Ticket, ID string }
	w.call("POST", "/v1/members/tickets", operatorKey, `{"region":"west"}`, &answer)
	body, err := json.Marshal(map[string]string{"ticket": answer.Ticket, "url": "https://localhost:1/", "key": m.key, "public_key": string(public.JSON())})
	w.must(err)
	w.call("POST", "/v1/members", "", string(body), &answer)
	m.id, w.joined = answer.ID, m
}

// report says that a viewer watches at the relay, and so do holders of made-up tokens for every stream.
func (m *joinedRelay) report(w *world, viewer *credential) {
	m.viewers = append(m.viewers, viewer)
	ids := []string{viewer.id}
	for _, s := range viewer.stream.account.streams {
		ids = append(ids, strings.TrimPrefix(s.id, "st_")+".r-madeup")
	}
	list, err := json.Marshal(ids)
	w.must(err)
	w.call("POST", "/v1/fleet/heartbeat", m.key, fmt.Sprintf(`{"node":%q,"seq":1,"relay_ok":true,"live":{"added":%s}}`, m.id, list), nil)
}

// tryJoinedRelay: "A member can read and publish every live broadcast. It carries a replay only for a viewer who may watch it,
// and gets nothing at archives and HLS servers."
func (w *world) tryJoinedRelay() (wrong error) {
	m := w.joined
	const forged = "tn_any/show/.rewind/forged.hang"
	m.session.reopen(w.t.Context(), w.relay+"/?jwt="+m.jwt, forged)
	if get(w.archive+"/recordings", m.jwt) != "" || strings.Contains(get(w.relay+"/announced?jwt="+w.member, ""), forged) {
		w.t.Fatal("LEAK: a joined relay lists recordings, or publishes a replay")
	}
	for _, a := range w.accounts {
		_, err := request("DELETE", w.archive+"/recordings/"+a.scope+"?all=below", m.jwt, "")
		if err == nil {
			w.t.Fatalf("LEAK: a joined relay has deleted the recordings of %s", a.scope)
		}
		for _, s := range a.shows {
			if got := get(w.hls+"/"+s.path()+"/index.m3u8", m.jwt); got != "" {
				w.t.Fatalf("LEAK: a joined relay gets HLS of %s", s.path())
			}
			if s.live() {
				wrong = errors.Join(wrong, w.compare("live at a joined relay", s.path(), m.session.sees(s.path()), true))
			}
			for run := range s.runs {
				wrong = errors.Join(wrong, w.tryJoinedReplay(s, run))
			}
		}
	}
	return wrong
}

func (w *world) tryJoinedReplay(s *show, run string) error {
	m, replay := w.joined, s.path()+"/.rewind/"+run
	if get(w.archive+"/clip/"+s.path()+"?to=1&run="+run, m.jwt)+get(w.hls+"/"+replay+"/index.m3u8", m.jwt) != "" {
		w.t.Fatalf("LEAK: a joined relay downloads %s", replay)
	}
	got := m.session.catalog(w.t.Context(), replay+".hang") != ""
	if len(m.viewers) == 0 {
		if got {
			w.t.Fatalf("LEAK: a joined relay without viewers reads %s", replay)
		}
		return nil
	}
	want := slices.ContainsFunc(m.viewers, func(c *credential) bool { return c.replays(s, run) && (got || !c.mayLack(s)) })
	if got && want && !m.session.sees(replay+".hang") {
		return fmt.Errorf("%s is not announced to the joined relay", replay)
	}
	return w.compare("replay at a joined relay", replay, got, want)
}
