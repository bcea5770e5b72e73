package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq/session"
)

func answerAsSelf(s *fakeSession) error {
	s.setup.Hop = ownID
	return nil
}

func TestAliasIsIgnored(t *testing.T) {
	for name, answer := range map[string]func(*fakeSession) error{
		"the dialling end notices": answerAsSelf,
		"the accepting end notices": func(*fakeSession) error {
			return &session.CloseError{Code: session.CodeUnauthorized, Reason: errSelf.Error(), Remote: true}
		},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, Config{RandomID: true}, func(t *testing.T, w *world) {
				w.answers(func(s *fakeSession) error {
					if strings.Contains(s.url, "alias") {
						return answer(s)
					}
					return nil
				})
				if err := w.cluster.SetStatic(static(t, "https://alias.example/", "https://b.example/").Static); err != nil {
					t.Fatal(err)
				}
				time.Sleep(aliasLifetime - time.Second)
				w.expectSaid(1, "is this relay itself", "peer=https://alias.example/")
				w.expectSaid(0, "level=WARN")
				w.expectSaid(0, "level=ERROR")
				faults := w.count.Failures.Load() + w.count.Rejections.Load() + w.count.Twins.Load()
				if links := w.cluster.Links(); w.dials() != aliasDials+1 || faults != 0 || len(links) != 1 {
					t.Errorf("%d dials, %d faults and the links %+v; want %d, 0 and the link to b", w.dials(), faults, links, aliasDials+1)
				}
				w.answers(nil) // the name moves to another relay
				time.Sleep(aliasLifetime)
				if links := w.cluster.Links(); len(links) != 2 || links[0].State != Connected {
					t.Errorf("links %+v, want both", links)
				}
			})
		})
	}
}

// A load balancer leads the first relay of a mesh to itself, and to another relay once there is one.
func TestLoneRelayTriesAnAliasAgain(t *testing.T) {
	run(t, Config{RandomID: true}, func(t *testing.T, w *world) {
		w.answers(answerAsSelf)
		if err := w.cluster.SetStatic(static(t, "https://any.example/").Static); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5*time.Minute + time.Second)
		w.expectSaid(1, "is this relay itself")
		w.expectSaid(0, "level=ERROR")
		w.answers(nil)
		time.Sleep(time.Minute)
		w.expectState(Connected)
	})
}
