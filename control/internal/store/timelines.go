package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/shows"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// ErrSharedRun refuses to delete or open a timeline if that would also affect another.
var ErrSharedRun = errors.New("one of its runs also has media of another timeline: name the runs one by one")

const timelineColumns = `id, scope, owner, began_ms, announced_ms`

// readShows returns the timelines that a query selects with timelineColumns, in its order.
func (s Inventory) readShows(ctx context.Context, q querier, now time.Time, query string, args ...any) ([]shows.Show, error) {
	var ids []string
	index := make(map[string]int)
	all, err := list(ctx, q, func(scan func(...any) error) (v shows.Show, err error) {
		var announced int64
		if err = scan(&v.ID, &v.Scope, &v.Owner, &v.Began, &announced); announced != 0 {
			v.Announced = fromMs(announced)
		}
		index[v.ID] = len(ids)
		ids = append(ids, v.ID)
		return v, err
	}, query, args...)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	among, arg := s.db.among("p.timeline", ids)
	_, err = list(ctx, q, func(scan func(...any) error) (id string, err error) {
		var p shows.Part
		var first, last int64
		err = scan(&id, &p.Recording, &p.Archive, &p.Name, &p.Open, &first, &last, &p.PositionMs, &p.DurationMs,
			&p.Broadcast, &p.Run, &p.Bytes, &p.Live, &p.Deleting, &p.Silent, &p.Shared)
		p.First, p.Last = fromMs(first), fromMs(last)
		all[index[id]].Parts = append(all[index[id]].Parts, p)
		return id, err
	}, `SELECT p.timeline, p.recording, p.archive, p.name, p.open <> 0, p.first_ms, p.last_ms, p.position_ms, p.duration_ms,
			r.broadcast, r.run, r.bytes, r.live <> 0, r.ordered_by <> '', a.seen_ms <= $2,
			EXISTS (SELECT 1 FROM timeline_parts AS o WHERE o.recording = p.recording AND o.timeline <> p.timeline AND o.name <> '' AND o.duration_ms > 0)
		FROM timeline_parts AS p JOIN recordings AS r ON r.id = p.recording AND r.archive = p.archive JOIN archives AS a ON a.id = p.archive
		WHERE `+among, arg, toMs(now.Add(-silentAfter)))
	return all, err
}

// describe returns shows as their account sees them. It leaves out any whose last part has gone since it was selected.
func (s Inventory) describe(ctx context.Context, q querier, all []shows.Show) ([]apitypes.Timeline, error) {
	var recordings []string
	for _, v := range all {
		recordings = append(recordings, v.Recordings()...)
	}
	among, arg := s.db.among("recordings.id", recordings)
	byStream, err := s.db.publicRecordings(ctx, q, among, arg)
	public := make(map[string]bool)
	for _, ids := range byStream {
		for _, id := range ids {
			public[id] = true
		}
	}
	described := []apitypes.Timeline{}
	for _, v := range all {
		if len(v.Parts) > 0 {
			t := v.Timeline()
			t.Public = !slices.ContainsFunc(v.Parts, func(p shows.Part) bool { return !public[p.Recording] })
			described = append(described, t)
		}
	}
	return described, err
}

// Timelines returns up to limit timelines of an account, or of one of its streams, starting behind the Next of an earlier page.
func (s Inventory) Timelines(ctx context.Context, now time.Time, scope, stream, after string, limit int) (apitypes.TimelinePage, error) {
	if stream != "" {
		return s.timelinesWhere(ctx, now, after, limit, `scope || '' = $4 AND owner = $5`, scope, stream) // so that the index of owners is used
	}
	return s.timelinesWhere(ctx, now, after, limit, `scope = $4`, scope)
}

// KeptTimelines is Timelines for those whose stream or account has been deleted. scope "" stands for all accounts.
func (s Inventory) KeptTimelines(ctx context.Context, now time.Time, scope, after string, limit int) (apitypes.TimelinePage, error) {
	const kept = `NOT EXISTS (SELECT 1 FROM streams WHERE streams.id = timelines.owner) AND NOT EXISTS (SELECT 1 FROM accounts WHERE accounts.scope = timelines.owner)`
	if scope == "" {
		return s.timelinesWhere(ctx, now, after, limit, kept)
	}
	return s.timelinesWhere(ctx, now, after, limit, `scope = $4 AND `+kept, scope)
}

// timelinesWhere returns a page of the timelines that meet a condition, whose parameters begin with $4.
func (s Inventory) timelinesWhere(ctx context.Context, now time.Time, after string, limit int, where string, values ...any) (page apitypes.TimelinePage, err error) {
	position, id, _ := strings.Cut(after, ".")
	began, _ := strconv.ParseInt(position, 10, 64) // 0 = from the start
	args := append([]any{began, id, limit}, values...)
	all, err := s.readShows(ctx, s.db.read, now,
		`SELECT `+timelineColumns+` FROM timelines WHERE (began_ms, id) > ($1, $2) AND `+where+` ORDER BY began_ms, id LIMIT $3`, args...)
	if err == nil {
		page.Timelines, err = s.describe(ctx, s.db.read, all)
	}
	if len(all) == limit {
		page.Next = fmt.Sprintf("%d.%s", all[limit-1].Began, all[limit-1].ID)
	}
	return page, explain("list timelines", err)
}

// NewestTimelines returns up to limit timelines of a stream, the newest first.
func (s Inventory) NewestTimelines(ctx context.Context, now time.Time, stream string, limit int) (described []apitypes.Timeline, err error) {
	all, err := s.readShows(ctx, s.db.read, now,
		`SELECT `+timelineColumns+` FROM timelines WHERE owner = $1 ORDER BY began_ms DESC, id DESC LIMIT $2`, stream, limit)
	if err == nil {
		described, err = s.describe(ctx, s.db.read, all)
	}
	return described, explain("list timelines", err)
}

// show returns one timeline, or ErrNotFound.
func (s Inventory) show(ctx context.Context, q querier, now time.Time, id string) (shows.Show, error) {
	all, err := s.readShows(ctx, q, now, `SELECT `+timelineColumns+` FROM timelines WHERE id = $1`, id)
	if err != nil {
		return shows.Show{}, err
	}
	if len(all) == 0 || len(all[0].Parts) == 0 {
		return shows.Show{}, ErrNotFound
	}
	return all[0], nil
}

// Timeline returns one timeline and its copies, the best first; or ErrNotFound.
func (s Inventory) Timeline(ctx context.Context, now time.Time, id string) (apitypes.Timeline, []shows.Copy, error) {
	var described []apitypes.Timeline
	v, err := s.show(ctx, s.db.read, now, id)
	if err == nil {
		described, err = s.describe(ctx, s.db.read, []shows.Show{v})
	}
	if err != nil {
		return apitypes.Timeline{}, nil, explain("find timeline", err)
	}
	return described[0], v.Copies(), nil
}

// OrderTimelineDeletion has archives delete the runs of a timeline, also those that they have yet to report.
func (s Inventory) OrderTimelineDeletion(ctx context.Context, now time.Time, id, by string) (d apitypes.DeletedRecordings, err error) {
	err = s.db.change(ctx, "delete timeline", func(tx *sql.Tx) error {
		if err := beginOrder(ctx, tx, now); err != nil {
			return err
		}
		v, err := s.show(ctx, tx, now, id)
		if err != nil {
			return err
		}
		if v.Shared() {
			return ErrSharedRun
		}
		var targets []string
		for _, p := range v.Parts {
			target := p.Recording
			if p.Name != "" {
				target = replay.TimelineID(p.Broadcast, p.Name)
			}
			targets = append(targets, target)
		}
		slices.Sort(targets)
		for _, target := range slices.Compact(targets) {
			if err := saveOrder(ctx, tx, now, target, by); err != nil {
				return err
			}
		}
		among, arg := s.db.among("id", v.Recordings())
		d, err = markForDeletion(ctx, tx, among, arg, by)
		return err
	})
	return d, err
}

// SetTimelinePublic opens or closes the runs of a timeline to the anonymous viewers of its stream. A run that joins a closed
// timeline later is closed too. ErrNotFound: no archive has it, or it belongs to no stream that exists.
func (s Inventory) SetTimelinePublic(ctx context.Context, now time.Time, id string, public bool) error {
	return s.db.change(ctx, "change timeline", func(tx *sql.Tx) error {
		if err := lockTimelines(ctx, tx); err != nil { // so each run is either seen here, or meets the choice when it is reported
			return err
		}
		v, err := s.show(ctx, tx, now, id)
		if err != nil {
			return err
		}
		if public && v.Shared() {
			return ErrSharedRun
		}
		live := v.State() == apitypes.TimelineLive
		return choose(ctx, tx, now, v.Owner, append(v.Recordings(), id), live, public)
	})
}
