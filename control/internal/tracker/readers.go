package tracker

import (
	"maps"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// readerMark sets the HLS servers apart from the relays among the nodes where tokens have sessions.
const readerMark = "hls:"

// readerSilence is how old an HLS server's list of tokens may be. It sends one every ten seconds.
const readerSilence = 30 * time.Second

// readerList is what is known about the last such list.
type readerList struct {
	seq uint64
	at  time.Time
}

// ListReaders replaces the tokens that are in use at an HLS server. Each counts as a session.
func (t *Tracker) ListReaders(now time.Time, service string, tokens []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := readerList{t.readers[service].seq + 1, now}
	t.readers[service] = list
	t.live.Beat(now, heartbeat.Beat{Node: readerMark + service, Seq: list.seq, Live: &heartbeat.Live{Added: tokens}})
}

// ForgetReaders ends the sessions of an HLS server that has left the fleet.
func (t *Tracker) ForgetReaders(now time.Time, service string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.readers, service)
	t.live.Forget(now, func(node string) bool { return node != readerMark+service })
}

func isReader(node string) bool { return strings.HasPrefix(node, readerMark) }

// readersKnownLocked reports whether all HLS servers have listed their tokens lately.
func (t *Tracker) readersKnownLocked(now time.Time) bool {
	for list := range maps.Values(t.readers) {
		if now.Sub(list.at) >= readerSilence {
			return false
		}
	}
	return true
}
