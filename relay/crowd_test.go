package relay

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Viewers come, renew and leave in a hurry while the relay fills up, is cordoned and has room
// again. It knows at any time who has a place, and in the end that nobody has.
func TestAdmissionUnderChurn(t *testing.T) {
	testtool.Slow(t)
	k, file := signer(t, "root")
	n := start(t, judging, withKey(file))
	n.sessions.Overlap = 5 * time.Millisecond
	var crowd sync.WaitGroup
	for i := range 20 {
		crowd.Go(func() {
			url := n.url([]string{"moqt", "https", "ws"}[i%3], "/tn_a"+viewing(t, k, fmt.Sprint("viewer ", i%7), fmt.Sprint(i)))
			for range 15 {
				hurry(t, url)
			}
		})
	}
	gone := make(chan struct{})
	go func() { crowd.Wait(); close(gone) }()
	for i, busy := 0, true; busy; i++ {
		n.sessions.Cordon(i%3 == 0)
		n.verdict(t, i%2 == 0)
		select {
		case <-gone:
			busy = false
		case <-time.After(time.Duration(rand.IntN(20)) * time.Millisecond):
		}
	}
	n.settled(t, 0)
	eventually(t, "nobody has a place", func() bool { return n.sessions.State().Places == 0 })
}

// hurry opens a session, whether there is a place or not, and leaves soon.
func hurry(t *testing.T, url string) {
	p, err := tryDial(t, url, as(lite.RoleSubscriber))
	if err != nil {
		return
	}
	select {
	case <-p.gone:
	case <-time.After(time.Duration(rand.IntN(20)) * time.Millisecond):
		p.leave()
	}
}
