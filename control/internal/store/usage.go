package store

import (
	"context"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

// Usage is a session that has ended.
type Usage struct {
	ID            string
	Node          string
	Scope         string
	Ended         time.Time
	Duration      time.Duration
	TokenID       string
	Subject       string
	Kind          string // viewer, publisher or peer
	Transport     string
	SentBytes     int64
	ReceivedBytes int64
	Reason        string
}

// AddUsage stores records and returns how many were new. Records with a known id are ignored, and so are those that
// are older than one that Prune has deleted.
func (s *Store) AddUsage(ctx context.Context, records []Usage) (added int, err error) {
	sessions := make([]ledger.Session, len(records))
	for i, u := range records {
		sessions[i] = ledger.Session{
			ID: u.ID, Key: ledger.Key{Scope: u.Scope, Stream: StreamOfToken(u.TokenID), Kind: u.Kind},
			Readings: []ledger.Reading{{At: toMs(u.Ended), Millis: u.Duration.Milliseconds(), Sent: u.SentBytes, Received: u.ReceivedBytes}},
			Record:   &ledger.Record{Node: u.Node, TokenID: u.TokenID, Subject: u.Subject, Transport: u.Transport, Reason: u.Reason},
		}
	}
	outcome, err := s.Ledger().Book(ctx, sessions)
	return outcome.Added, err
}

// Total is the sum of all sessions of one kind.
type Total struct {
	Kind          string
	Sessions      int64
	Duration      time.Duration
	SentBytes     int64
	ReceivedBytes int64
}

// Totals returns the sums of a scope's sessions that ended within [from, to), by kind.
func (s *Store) Totals(ctx context.Context, scope string, from, to time.Time) ([]Total, error) {
	parts, err := s.Breakdown(ctx, UsageQuery{Scope: scope, From: from, To: to}, -1)
	all := make([]Total, len(parts))
	for i, p := range parts {
		all[i] = p.Total
	}
	return all, err
}

// UsageQuery selects the sessions to add up.
type UsageQuery struct {
	Scope    string
	All      bool      // those of all scopes, whatever Scope is
	From, To time.Time // they ended within [From, To)
	Streams  bool      // one sum for each stream
}

// Part is the sum of all sessions of one kind, of one scope and maybe one stream.
type Part struct {
	Scope, Stream string // Stream is "" if it is unknown, or not asked for
	Total
}

// TokenID returns the id of a token for a stream, made of both and a random text. The agents report sessions by the ids
// of their tokens, at times when the store has long forgotten those: so the id itself tells the stream.
func TokenID(stream, random string) string { return tokenid.New(stream, random) }

// StreamOfToken returns the stream of a token by its id; "" = unknown.
func StreamOfToken(id string) string { return tokenid.Stream(id) }

// Breakdown returns up to limit sums, ordered by scope, stream and kind. A negative limit means all.
func (s *Store) Breakdown(ctx context.Context, q UsageQuery, limit int) ([]Part, error) {
	stream, where := `CAST('' AS TEXT)`, ``
	if q.Streams {
		stream = streamOfRecord
	}
	args := []any{toMs(q.From), toMs(q.To)}
	if !q.All {
		where, args = ` AND scope = $3`, append(args, q.Scope)
	}
	if limit >= 0 {
		args = append(args, limit)
		where += fmt.Sprintf(` GROUP BY 1, 2, 3 ORDER BY 1, 2, 3 LIMIT $%d`, len(args))
	} else {
		where += ` GROUP BY 1, 2, 3 ORDER BY 1, 2, 3`
	}
	all, err := list(ctx, s.read, func(scan func(...any) error) (p Part, err error) {
		var ms int64
		err = scan(&p.Scope, &p.Stream, &p.Kind, &p.Sessions, &ms, &p.SentBytes, &p.ReceivedBytes)
		p.Duration = time.Duration(ms) * time.Millisecond
		return p, err
	}, `SELECT scope, `+stream+`, kind, COUNT(*), CAST(SUM(duration_ms) AS BIGINT), CAST(SUM(sent_bytes) AS BIGINT), CAST(SUM(received_bytes) AS BIGINT)
		FROM usage_records WHERE ended_ms >= $1 AND ended_ms < $2`+where, args...)
	return all, explain("add up usage", err)
}
