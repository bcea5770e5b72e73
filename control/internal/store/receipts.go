package store

import (
	"context"
	"database/sql"
	"errors"
	"time"
)

// ErrRepeated means that a change was not made, because another attempt with the same [Receipt] has made it.
var ErrRepeated = errors.New("another attempt of this call has succeeded")

// Receipt is the answer to a call that may be retried. It is saved with the first change of the store, by a call with
// its context, at which it has an Answer: both are saved, or neither is.
type Receipt struct {
	ID       string
	Owner    string // the caller
	Frequent bool   // it counts among the owner's [HeldFrequentReceipts], and not the [HeldReceipts]
	Answer   string // encrypted; "" = not known yet
	Issued   time.Time
	Expires  time.Time
	Saved    bool
}

type receiptKey struct{}

// WithReceipt returns a context for a change that must be made only once.
func WithReceipt(ctx context.Context, r *Receipt) context.Context {
	return context.WithValue(ctx, receiptKey{}, r)
}

// addReceipt saves the receipt for the change in a transaction, if there is to be one. Of two transactions with one
// receipt, the second waits here for the end of the first.
func addReceipt(ctx context.Context, tx *sql.Tx) (saved func(), err error) {
	r, ok := ctx.Value(receiptKey{}).(*Receipt)
	if !ok || r.Saved || r.Answer == "" {
		return func() {}, nil
	}
	const add = `INSERT INTO receipts (id, owner, frequent, answer, expires_ms) VALUES ($1, $2, $3, $4, $5)
		ON CONFLICT (id) DO UPDATE
		SET frequent = excluded.frequent, answer = excluded.answer, expires_ms = excluded.expires_ms
		WHERE receipts.expires_ms <= $6`
	n, err := affected(tx.ExecContext(ctx, add,
		r.ID, r.Owner, flag(r.Frequent), r.Answer, toMs(r.Expires), toMs(r.Issued)))
	if err == nil && n == 0 {
		err = ErrRepeated
	}
	return func() { r.Saved = true }, err
}

// Receipts is the part of a store that has the answers for retries.
type Receipts struct{ db *database }

// Receipts returns that part.
func (s *Store) Receipts() Receipts { return Receipts{s.database} }

// Answer returns the answer of a receipt that has not expired, or ErrNotFound.
func (s Receipts) Answer(ctx context.Context, now time.Time, id string) (answer string, err error) {
	const query = `SELECT answer FROM receipts WHERE id = $1 AND expires_ms + 0 > $2`
	err = s.db.read.QueryRowContext(ctx, query, id, toMs(now)).Scan(&answer)
	return answer, explain("read receipt", err)
}

// Save saves a receipt by itself, or the changed answer of one that is saved already.
func (s Receipts) Save(ctx context.Context, r *Receipt) error {
	return s.db.change(WithReceipt(ctx, r), "save receipt", func(tx *sql.Tx) error {
		if !r.Saved {
			return nil
		}
		return changed(tx.ExecContext(ctx, `UPDATE receipts SET answer = $1 WHERE id = $2`, r.Answer, r.ID))
	})
}

type seatedKey struct{}

// OnSeated returns a context with which [Store.SeatWithin] tells of a seat before it saves that, so that a [Receipt]
// can hold it. An error of tell undoes the change. tell must not use the store.
func OnSeated(ctx context.Context, tell func(Place) error) context.Context {
	return context.WithValue(ctx, seatedKey{}, tell)
}

func tellSeated(ctx context.Context, p Place) error {
	if tell, ok := ctx.Value(seatedKey{}).(func(Place) error); ok {
		return tell(p)
	}
	return nil
}

// dropAnswer forgets the answer that a transaction has given before it was aborted.
func dropAnswer(ctx context.Context) {
	if r, ok := ctx.Value(receiptKey{}).(*Receipt); ok {
		r.Answer = ""
	}
}
