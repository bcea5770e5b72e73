package push

import (
	"encoding/binary"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// firstChunk begins a message of a size in a chunk stream. A body that is not given is zeros.
func firstChunk(stream, kind byte, size int, body ...byte) []byte {
	header := binary.BigEndian.AppendUint32([]byte{stream, 0, 0, 0}, uint32(size)<<8|uint32(kind))
	return slices.Concat(header, make([]byte, 4), body, make([]byte, min(size, 128)-len(body)))
}

func TestServerIsHeldToLimits(t *testing.T) {
	ping := firstChunk(2, userControlMessage, 6, 0, pingRequest)
	for name, c := range map[string]struct {
		sent []byte
		want string // in the log; "" = the stream goes on
	}{
		"a command that could nest deeply": {firstChunk(5, commandMessage, 10<<20), "limit 40960"},
		"a large picture":                  {firstChunk(5, videoMessage, 10<<20), "limit 40960"},
		"chunks of no size":                {firstChunk(2, chunkSizeMessage, 4), "a chunk size of 0"},
		// The limiter and the library have to agree on where the next chunk begins.
		"a chunk size that is too long": {slices.Concat(firstChunk(2, chunkSizeMessage, 5), ping), ""},
		"an aborted message":            {slices.Concat(firstChunk(5, commandMessage, 200), firstChunk(2, abortMessage, 4, 0, 0, 0, 5), firstChunk(5, dataMessage, 1)), ""},
		"many pings":                    {slices.Repeat(ping, 20_000), ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.play(2 * time.Second)
				_, _ = r.taken()[0].Write(c.sent) // the pusher may hang up before the end
				if synctest.Wait(); c.want == "" {
					r.play(time.Second)
					r.expect(true, 0, 1)
				} else if r.expect(false, 1, 1); r.log.Count(c.want) != 1 {
					t.Errorf("the log lacks %q:\n%s", c.want, r.log.String())
				}
			})
		})
	}
}
