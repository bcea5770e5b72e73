//go:build e2e

package access

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// answerCalls say how a stream and its viewers have fared.
var answerCalls = []string{"/diagnosis", "/viewers", "/viewers/diagnosis?subject=witness", "/status"}

// witnessRelay is the relay at which each stream is said to have a viewer with a bad connection.
const witnessRelay = "hidden-relay"

// tryAnswers checks that the answers about a stream are only for its account and for operators.
func (w *world) tryAnswers(tokens []*credential) {
	var strangers []string
	if c, ok := pick(w, tokens, (*credential).valid); ok {
		strangers = append(strangers, c.jwt)
	}
	if w.joined != nil {
		strangers = append(strangers, w.joined.key)
	}
	for _, owner := range w.accounts {
		for _, s := range owner.streams {
			keys := slices.Clone(strangers)
			for _, a := range w.accounts {
				if a != owner || s.deleted || a.deleted {
					keys = append(keys, a.key)
				}
			}
			w.expectNoAnswers(s, keys)
			if !s.deleted && !owner.deleted && !owner.suspended {
				w.expectOwnAnswers(s)
			}
		}
	}
}

func (w *world) expectNoAnswers(s *stream, keys []string) {
	for _, key := range keys {
		for _, call := range answerCalls {
			_, err := request("GET", w.api+"/v1/streams/"+s.id+call, key, "")
			// Many wrong keys get 429 in place of 401.
			if !slices.ContainsFunc([]string{"401", "404", "429"}, func(status string) bool { return strings.Contains(fmt.Sprint(err), ": "+status+" ") }) {
				w.t.Fatalf("LEAK: %s of %s with the credential %.3s…: %v", call, s.id, key, err)
			}
		}
	}
}

// expectOwnAnswers checks that an account gets the viewer of this stream, no viewer of another, and not the name of the relay.
func (w *world) expectOwnAnswers(s *stream) {
	subject := "witness-of-" + s.id
	now := time.Now().UnixMilli()
	session := fmt.Sprintf(`{"id":%[1]q,"observer":"session","token":"%[2]s.x","subject":%[1]q,"sees_network":true,"ended":true,
		"samples":[{"from":%[3]d,"to":%[4]d,"network":{"packets":100,"lost_packets":50,"waited_ms":3000}}]}`, subject, strings.TrimPrefix(s.id, "st_"), now-5000, now)
	path := w.api + "/v1/streams/" + s.id
	testproc.Eventually(w.t, "the account of "+s.id+" sees its viewer", func() error {
		list, err := request("GET", path+"/viewers", s.account.key, "")
		if err != nil {
			return err
		}
		var page struct{ Viewers []struct{ Subject string } }
		w.must(json.Unmarshal([]byte(list), &page))
		for _, v := range page.Viewers {
			if strings.HasPrefix(v.Subject, "witness-of-") && v.Subject != subject {
				w.t.Fatalf("LEAK: %s lists %s", s.id, v.Subject)
			}
		}
		if !strings.Contains(list, subject) {
			w.call("POST", "/v1/fleet/evidence?node="+witnessRelay, testfleet.MeterKey, `{"series":[`+session+`]}`, nil)
			return testproc.ErrNotYet
		}
		own := "/viewers/diagnosis?subject=" + subject
		if all := list + get(path+own, s.account.key) + get(path+"/diagnosis", s.account.key); strings.Contains(all, witnessRelay) || strings.Contains(all, `"node"`) {
			w.t.Fatalf("LEAK: the account of %s learns of a relay: %s", s.id, all)
		}
		if !strings.Contains(get(path+own, operatorKey), witnessRelay) {
			return fmt.Errorf("an operator is not told the relay of %s", subject)
		}
		return nil
	})
}
