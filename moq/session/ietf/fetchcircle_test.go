package ietf_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// Relays that each have a publisher of a name do not pass a fetch on to each other without end.
func TestFetchOfAMissingTrackDoesNotCircle(t *testing.T) {
	testtool.Slow(t)
	for _, link := range []string{defaultLink, moqt.Draft18.ALPN()} {
		for _, shared := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, shared %t", link, shared), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { fetchMissingTrack(newChain(t, 1, link), shared) })
				synctest.Test(t, func(t *testing.T) {
					ring := newChain(t, 1, link, link)
					ring.link(ring.relays[0], ring.last(), link)
					fetchMissingTrack(ring, shared)
				})
			})
		}
	}
}

func fetchMissingTrack(c *chain, shared bool) {
	const v = moqt.Draft18
	var setup moqt.Setup
	if !shared {
		setup.RelayCost = moqt.Some[uint64](0)
	}
	answered := make(map[*speaker]int)
	for _, at := range c.relays {
		client, server := c.connect(v.ALPN())
		p, _ := speakOver(c.t, client, server, v, at, setup)
		pass(50 * time.Millisecond)
		p.advertise(camera)
		pass(time.Second)
		answered[p] = 0
	}
	pass(time.Minute)
	for i, at := range c.relays {
		viewer := c.speak(at, v)
		viewer.fetchCamera(between(0, 9), moqt.Params{})
		for n := 0; n < 1000 && len(viewer.answers()) == 0; n++ {
			pass(20 * time.Millisecond)
			for p := range answered {
				for ; p.heard[fmt.Sprintf("S bidi#%d >", answered[p])] != nil; answered[p]++ {
					stream := fmt.Sprintf("S bidi#%d ", answered[p])
					switch p.messages(stream + ">")[0].(type) {
					case moqt.Fetch, moqt.Subscribe:
						p.tellOn(stream+"<", moqt.RequestError{Code: moqt.DoesNotExist})
					}
				}
			}
		}
		for p := range answered {
			if fetches, _ := requestsTo[moqt.Fetch](p); len(fetches) > i+1 {
				c.t.Fatalf("after %d fetches a publisher has been asked %d times", i+1, len(fetches))
			}
		}
		m := answerAs[moqt.RequestError](viewer)
		waited := len(c.relays) > 2 && m.Code == moqt.Timeout // the relays of a ring can wait for each other
		if m.Code != moqt.DoesNotExist && !waited {
			c.t.Errorf("the fetch is refused with %+v", m)
		}
	}
}
