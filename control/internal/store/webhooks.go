package store

import (
	"context"
	"database/sql"
	"encoding/hex"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/webhook"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Webhooks is the part of a store that has the webhooks of accounts and their queues. It is for the control API.
type Webhooks struct{ db *database }

// Webhooks returns that part.
func (s *Store) Webhooks() Webhooks { return Webhooks{s.database} }

const hookColumns = `id, scope, name, url, secret, created_ms, queued, settled, sent, dropped, sent_ms, failure, failed_ms`

func scanHook(scan func(...any) error) (h webhook.Hook, err error) {
	var secret string
	var created, sent, failed int64
	if err = scan(&h.ID, &h.Scope, &h.Name, &h.URL, &secret, &created, &h.Queued, &h.Settled, &h.Sent, &h.Dropped, &sent, &h.Failure, &failed); err == nil {
		h.Secret, err = hex.DecodeString(secret)
	}
	h.Created, h.SentAt, h.FailedAt = fromMs(created), optionalTime(sent), optionalTime(failed)
	return h, err
}

func hookRow(h webhook.Hook) []any {
	return []any{h.ID, h.Scope, h.Name, h.URL, hex.EncodeToString(h.Secret), toMs(h.Created), h.Queued, h.Settled, h.Sent, h.Dropped,
		optionalMs(h.SentAt), h.Failure, optionalMs(h.FailedAt)}
}

// Add adds a webhook to an account. ErrNotFound: there is no such account.
func (w Webhooks) Add(ctx context.Context, h webhook.Hook) error {
	return w.db.change(ctx, "add webhook", func(tx *sql.Tx) error {
		if err := lockAccount(ctx, tx, h.Scope); err != nil {
			return err
		}
		if err := room(ctx, tx, webhook.MaxPerAccount, `SELECT COUNT(*) FROM webhooks WHERE scope = $1`, h.Scope); err != nil {
			return err
		}
		return w.db.insertAll(ctx, tx, `webhooks (`+hookColumns+`)`, ``, [][]any{hookRow(h)})
	})
}

// Of returns the webhooks of an account, oldest first.
func (w Webhooks) Of(ctx context.Context, scope string) ([]webhook.Hook, error) {
	all, err := list(ctx, w.db.read, scanHook, `SELECT `+hookColumns+` FROM webhooks WHERE scope = $1 ORDER BY created_ms, id`, scope)
	return all, explain("list webhooks", err)
}

// One returns a webhook by its id.
func (w Webhooks) One(ctx context.Context, id string) (webhook.Hook, error) {
	h, err := scanHook(w.db.read.QueryRowContext(ctx, `SELECT `+hookColumns+` FROM webhooks WHERE id = $1`, id).Scan)
	return h, explain("read webhook", err)
}

// Scopes returns the accounts that have a webhook.
func (w Webhooks) Scopes(ctx context.Context) ([]string, error) {
	all, err := list(ctx, w.db.read, text, `SELECT DISTINCT scope FROM webhooks`)
	return all, explain("list webhooks", err)
}

// Remove deletes a webhook with the events that wait for it.
func (w Webhooks) Remove(ctx context.Context, id string) error {
	return w.db.change(ctx, "remove webhook", func(tx *sql.Tx) error {
		var scope string
		if err := tx.QueryRowContext(ctx, `DELETE FROM webhooks WHERE id = $1 RETURNING scope`, id).Scan(&scope); err != nil {
			return err
		}
		return noteWithdrawal(ctx, tx, time.Now(), apitypes.Withdrawn{Kind: webhookRemoved, Scope: scope, ID: id})
	})
}

// Send queues an event for one webhook of its account.
func (w Webhooks) Send(ctx context.Context, id string, e webhook.Event) error {
	return w.db.change(ctx, "queue event", func(tx *sql.Tx) error { return w.enqueue(ctx, tx, "id", []string{id}, []webhook.Event{e}) })
}

// publish queues events for all webhooks of their accounts.
func (w Webhooks) publish(ctx context.Context, tx *sql.Tx, events []webhook.Event) error {
	scopes := make([]string, len(events))
	for i, e := range events {
		scopes[i] = e.Scope
	}
	return w.enqueue(ctx, tx, "scope", scopes, events)
}

// enqueue gives the webhooks that have one of some values in a column the events of their accounts.
func (w Webhooks) enqueue(ctx context.Context, tx *sql.Tx, column string, values []string, events []webhook.Event) error {
	byScope := make(map[string][]webhook.Event)
	for _, e := range events {
		byScope[e.Scope] = append(byScope[e.Scope], e)
	}
	var rows [][]any
	err := w.edit(ctx, tx, column, values, func(h *webhook.Hook) {
		for _, e := range byScope[h.Scope] {
			rows = append(rows, []any{h.ID, h.Enqueue(), e.ID, e.Body})
		}
	})
	if err != nil {
		return err
	}
	return w.db.insertAll(ctx, tx, `webhook_events (webhook, seq, id, body)`, ``, rows)
}

// edit locks and changes the queues of the webhooks that have one of some values in a column, and deletes the events
// that wait no more.
func (w Webhooks) edit(ctx context.Context, tx *sql.Tx, column string, values []string, do func(*webhook.Hook)) error {
	if len(values) == 0 {
		return nil
	}
	among, arg := w.db.among(column, values)
	if w.db.postgres {
		among += ` ORDER BY id FOR UPDATE`
	}
	hooks, err := list(ctx, tx, scanHook, `SELECT `+hookColumns+` FROM webhooks WHERE `+among, arg)
	if err != nil {
		return err
	}
	var rows [][]any
	var advanced []string
	for _, h := range hooks {
		before := h.Settled
		if do(&h); h.Settled > before {
			advanced = append(advanced, h.ID)
		}
		rows = append(rows, hookRow(h))
	}
	err = w.db.insertAll(ctx, tx, `webhooks (`+hookColumns+`)`, `ON CONFLICT (id) DO UPDATE SET queued = excluded.queued, settled = excluded.settled,
		sent = excluded.sent, dropped = excluded.dropped, sent_ms = excluded.sent_ms, failure = excluded.failure, failed_ms = excluded.failed_ms`, rows)
	if err != nil || len(advanced) == 0 {
		return err
	}
	among, arg = w.db.among("h.id", advanced)
	_, err = tx.ExecContext(ctx, `DELETE FROM webhook_events WHERE (webhook, seq) IN
		(SELECT e.webhook, e.seq FROM webhooks AS h CROSS JOIN webhook_events AS e WHERE e.webhook = h.id AND e.seq <= h.settled AND `+among+`)`, arg)
	return err
}

// Due implements [webhook.Store]. Events wait while the store is unconfirmed, since their webhook may have been removed.
func (w Webhooks) Due(ctx context.Context) ([]string, error) {
	all, err := list(ctx, w.db.read, text, `SELECT id FROM webhooks WHERE queued > settled AND NOT `+isUnconfirmed)
	return all, explain("list webhooks", err)
}

// Oldest implements [webhook.Store].
func (w Webhooks) Oldest(ctx context.Context, id string, limit int) (webhook.Hook, []webhook.Event, error) {
	h, err := w.One(ctx, id)
	if errors.Is(err, ErrNotFound) {
		return h, nil, nil
	} else if err != nil {
		return h, nil, err
	}
	events, err := list(ctx, w.db.read, func(scan func(...any) error) (e webhook.Event, err error) {
		e.Scope = h.Scope
		err = scan(&e.Seq, &e.ID, &e.Body)
		return e, err
	}, `SELECT seq, id, body FROM webhook_events WHERE webhook = $1 ORDER BY seq LIMIT $2`, id, limit)
	return h, events, explain("read events", err)
}

// Settle implements [webhook.Store].
func (w Webhooks) Settle(ctx context.Context, all map[string]webhook.Progress) error {
	return w.db.change(ctx, "save deliveries", func(tx *sql.Tx) error {
		return w.edit(ctx, tx, "id", slices.Collect(maps.Keys(all)), func(h *webhook.Hook) { h.Settle(all[h.ID]) })
	})
}
