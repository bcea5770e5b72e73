package store

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

const (
	maxTickets = 1000   // that are unused and have not expired
	maxMembers = 1000   // that were not removed
	maxRemoved = 10_000 // beyond it, those that were removed first are forgotten
)

// ErrTicket refuses a ticket for joining.
var ErrTicket = errors.New("the ticket is wrong, used or expired: get a new one with 'moqmesh fleet invite'")

// Member is a relay that has joined the fleet with a ticket.
type Member struct {
	ID, Region, URL string
	SecretHash      string // of the key "mk_…" with which it calls the API
	PublicKey       string // JWK that verifies the tokens which it presents to other relays
	Certificate     string // describes a client certificate that it has reported; "" = none
	Joined          time.Time
	Removed         bool
	RemovedAt       time.Time       // zero unless it was removed
	Transit         bool            // whether it was invited to serve no viewers
	Unreached       bool            // whether it has yet to be reached by another relay
	Prices          apitypes.Prices // the prices of its region
}

// Members is the part of a store that has members and tickets.
type Members struct{ db *database }

// Members returns that part.
func (s *Store) Members() Members { return Members{s.database} }

func members(ctx context.Context, q querier) ([]Member, error) {
	return list(ctx, q, func(scan func(...any) error) (m Member, err error) {
		var joined int64
		var removed sql.Null[int64]
		err = scan(&m.ID, &m.Region, &m.URL, &m.SecretHash, &m.PublicKey, &m.Certificate, &joined, &removed, &m.Transit, &m.Unreached,
			&m.Prices.BetweenRegions, &m.Prices.Viewers, &m.Prices.WithinRegion)
		m.Joined, m.Removed = fromMs(joined), removed.Valid
		if m.Removed {
			m.RemovedAt = fromMs(removed.V)
		}
		return m, err
	}, `SELECT id, region, url, secret_hash, public_key, certificate, joined_ms, removed_ms, COALESCE(transit, 0) <> 0,
		COALESCE(unreached, 0) <> 0, between_regions, viewers, within_region FROM members LEFT JOIN region_prices USING (region) ORDER BY joined_ms, id`)
}

// Invite saves the hash of a ticket.
func (s Members) Invite(ctx context.Context, now time.Time, ticketHash, region string, expires time.Time) error {
	return s.InviteWith(ctx, now, ticketHash, apitypes.InviteRequest{Region: region}, expires)
}

// InviteWith saves the hash of a ticket, and sets the prices of its region that the request states.
func (s Members) InviteWith(ctx context.Context, now time.Time, ticketHash string, r apitypes.InviteRequest, expires time.Time) error {
	return s.db.change(ctx, "add ticket", func(tx *sql.Tx) error {
		if r.Prices != (apitypes.Prices{}) {
			if err := bump(ctx, tx, scopeRevision, now); err != nil {
				return err
			}
			if err := savePrices(ctx, tx, r.Region, r.Prices); err != nil {
				return err
			}
		}
		if _, err := tx.ExecContext(ctx, `DELETE FROM join_tickets WHERE expires_ms <= $1`, toMs(now)); err != nil {
			return err
		}
		if err := room(ctx, tx, maxTickets, `SELECT COUNT(*) FROM join_tickets`); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, `INSERT INTO join_tickets (secret_hash, region, expires_ms, transit) VALUES ($1, $2, $3, $4)`,
			ticketHash, r.Region, toMs(expires), flag(r.Transit))
		return err
	})
}

// Join uses up a ticket and adds m to the ticket's region, with the id that name chooses. If name fails, the ticket
// stays valid. A member with the same key is returned as it is, so a call whose answer was lost can be repeated.
func (s Members) Join(ctx context.Context, ticketHash string, m Member, name func(region string, others []Member) (string, error)) (Member, error) {
	err := s.db.change(ctx, "add member", func(tx *sql.Tx) error {
		if err := bump(ctx, tx, scopeRevision, m.Joined); err != nil { // first, because it locks the row
			return err
		}
		all, err := members(ctx, tx)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(all, func(other Member) bool { return other.SecretHash == m.SecretHash }); i >= 0 {
			m = all[i]
			return errUnneeded
		}
		err = tx.QueryRowContext(ctx, `DELETE FROM join_tickets WHERE secret_hash = $1 AND expires_ms > $2 RETURNING region, COALESCE(transit, 0) <> 0`,
			ticketHash, toMs(m.Joined)).Scan(&m.Region, &m.Transit)
		if errors.Is(err, sql.ErrNoRows) {
			return ErrTicket
		} else if err != nil {
			return err
		}
		if all = slices.DeleteFunc(all, func(other Member) bool { return other.Removed }); len(all) >= maxMembers {
			return ErrTooMany
		}
		if m.ID, err = name(m.Region, all); err != nil {
			return err
		}
		m.Unreached = true
		joined := toMs(m.Joined)
		for _, other := range all { // the order decides which member is an origin, whatever the clocks say
			joined = max(joined, toMs(other.Joined)+1)
		}
		_, err = tx.ExecContext(ctx, `INSERT INTO members (secret_hash, id, region, url, public_key, certificate, joined_ms, transit, unreached)
			VALUES ($1, $2, $3, $4, $5, '', $6, $7, 1)`,
			m.SecretHash, m.ID, m.Region, m.URL, m.PublicKey, joined, flag(m.Transit))
		return err
	})
	if errors.Is(err, errUnneeded) {
		return m, nil
	}
	return m, err
}

// SetCertificate records the client certificate of a member.
func (s Members) SetCertificate(ctx context.Context, now time.Time, secretHash, certificate string) error {
	return s.db.change(ctx, "note certificate", func(tx *sql.Tx) error {
		if err := bump(ctx, tx, scopeRevision, now); err != nil {
			return err
		}
		return changed(tx.ExecContext(ctx, `UPDATE members SET certificate = $1 WHERE secret_hash = $2`, certificate, secretHash))
	})
}

// SetURL gives a member another address, unless vacant fails for the members that were not removed.
func (s Members) SetURL(ctx context.Context, now time.Time, secretHash, url string, vacant func(all []Member) error) error {
	return s.db.change(ctx, "move member", func(tx *sql.Tx) error {
		if err := bump(ctx, tx, scopeRevision, now); err != nil { // first, because it locks the row
			return err
		}
		all, err := members(ctx, tx)
		if err != nil {
			return err
		}
		if err := vacant(slices.DeleteFunc(all, func(m Member) bool { return m.Removed })); err != nil {
			return err
		}
		return changed(tx.ExecContext(ctx, `UPDATE members SET url = $1 WHERE secret_hash = $2`, url, secretHash))
	})
}

// MarkReached records that another relay has reached a member at a URL.
func (s Members) MarkReached(ctx context.Context, now time.Time, id, url string) error {
	return s.db.change(ctx, "note that a member was reached", func(tx *sql.Tx) error {
		if err := bump(ctx, tx, scopeRevision, now); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, `UPDATE members SET unreached = NULL WHERE id = $1 AND url = $2 AND removed_ms IS NULL`, id, url)
		return err
	})
}

// Remove ends a membership. A later member with the same id does not inherit a cordon.
func (s Members) Remove(ctx context.Context, now time.Time, id string) error {
	return s.db.change(ctx, "remove member", func(tx *sql.Tx) error {
		if err := bump(ctx, tx, scopeRevision, now); err != nil {
			return err
		}
		if err := changed(tx.ExecContext(ctx, `UPDATE members SET removed_ms = $1, public_key = '' WHERE id = $2 AND removed_ms IS NULL`, toMs(now), id)); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, `DELETE FROM cordons WHERE node = $1`, id); err != nil {
			return err
		}
		if err := noteWithdrawal(ctx, tx, now, apitypes.Withdrawn{Kind: memberRemoved, ID: id}); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, `DELETE FROM members WHERE removed_ms <=
			(SELECT removed_ms FROM members WHERE removed_ms IS NOT NULL ORDER BY removed_ms DESC LIMIT 1 OFFSET $1)`, maxRemoved)
		return err
	})
}
