package usage

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
)

// HTTP requests with the same token count as one session, so that a client that asks for every group does not cause a
// record for each.
const (
	// readerIdle is how long after its last request that session ends.
	readerIdle = 10 * time.Second
	// maxReaders bounds those sessions. Beyond it, each request is logged by itself.
	maxReaders = 100_000
)

// Client is who makes an HTTP request.
type Client struct {
	Scope, TokenID, Subject string
	Kind                    usagerecord.Kind
	Address                 string // "" = not logged
	Transport               string // "" = http
}

// reader is the session of a client that reads over HTTP.
type reader struct {
	record   usagerecord.Record // its seconds are those in which a request was open
	requests int                // open
	since    time.Time          // when the seconds were last updated, or the last request ended
	sent     atomic.Uint64
	history  history
}

// read returns the record of the reader so far.
func (r *reader) read(now time.Time) usagerecord.Record {
	if r.requests > 0 {
		r.record.DurationSeconds += now.Sub(r.since).Seconds()
		r.record.At, r.record.SentBytes, r.since = now.UTC(), r.sent.Load(), now
	}
	return r.record
}

// Request is an HTTP request that is being metered.
type Request struct {
	meter  *Meter
	reader *reader
	alone  bool // its reader is not in the table
}

// Request begins to meter a request.
func (m *Meter) Request(c Client) *Request {
	if m == nil {
		return nil
	}
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	q := &Request{meter: m, reader: m.readers[c]}
	if q.reader == nil {
		q.reader = &reader{record: usagerecord.Record{
			ID: m.newIDLocked(), At: now.UTC(), Started: now.UTC(), Scope: c.Scope, TokenID: c.TokenID, Subject: c.Subject, Kind: c.Kind,
			Transport: cmp.Or(c.Transport, "http"), Address: c.Address,
		}}
		if q.alone = len(m.readers) >= maxReaders; !q.alone {
			m.readers[c] = q.reader
		}
	}
	q.reader.read(now)
	q.reader.requests++
	q.reader.since = now
	return q
}

// Sent counts bytes of the response's body.
func (q *Request) Sent(n int) {
	if q != nil {
		q.reader.sent.Add(uint64(n))
	}
}

// End ends the request.
func (q *Request) End() {
	if q == nil {
		return
	}
	q.meter.mu.Lock()
	defer q.meter.mu.Unlock()
	r := q.reader.read(time.Now())
	q.reader.requests--
	if q.alone {
		q.meter.out.Add(q.reader.history.attach(r))
	}
}

// endReadersLocked logs the readers that have had no request for idle.
func (m *Meter) endReadersLocked(now time.Time, idle time.Duration) {
	for key, r := range m.readers {
		if r.requests == 0 && now.Sub(r.since) >= idle {
			delete(m.readers, key)
			m.out.Add(r.history.attach(r.record))
		}
	}
}
