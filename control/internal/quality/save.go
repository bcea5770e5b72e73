package quality

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/cmcd"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// storeLimits bound the stored evidence. Each source has its own, so players cannot displace what the fleet has measured, nor a crowd
// the evidence of its stream.
type storeLimits struct{ stream, account store.EvidenceBytes }

// defaultLimits hold a week of two million viewers of one stream, and of 7,000 streams that are always live.
var defaultLimits = storeLimits{
	stream:  store.EvidenceBytes{Stream: 256 << 20, Sessions: 1 << 30, Players: 1 << 30},
	account: store.EvidenceBytes{Stream: 8 << 30, Sessions: 4 << 30, Players: 2 << 30},
}

// forViewer returns the limits for the row of a subject. Anybody can report as any number of viewers of a public stream, so those
// leave half of an account's room for players to the viewers whom the account has given a token.
func (l storeLimits) forViewer(subject string) storeLimits {
	if tokenid.Anonymous(subject) || cmcd.IsTokenless(subject) {
		l.account.Players /= 2
	}
	return l
}

// admits reports whether a stream may grow by some bytes.
func (l storeLimits) admits(o *store.EvidenceOwner, growth store.EvidenceBytes) bool {
	fits := func(more, used, limit int64) bool { return more <= 0 || used+more <= limit }
	within := func(used, limit store.EvidenceBytes) bool {
		return fits(growth.Stream, used.Stream, limit.Stream) && fits(growth.Sessions, used.Sessions, limit.Sessions) &&
			fits(growth.Players, used.Players, limit.Players)
	}
	return within(o.Used, l.stream) && within(*o.AccountUsed, l.account)
}

// bytesOf estimates what the text of a row takes in the store, with the row's other columns and its entries in indexes.
func bytesOf(text, key string) int64 {
	const overhead, copiesOfKey = 100, 3
	if text == "" {
		return 0
	}
	return int64(len(text) + overhead + copiesOfKey*len(key))
}

// saving is one attempt to add a batch of updates to the store.
type saving struct {
	*store.EvidenceChange
	now     time.Time
	limits  storeLimits
	refused map[Refusal]int
	bytes   int // of the rows so far
}

// save adds updates to their rows in one transaction, and returns those that it has not saved. Those of deleted streams are dropped.
func (r *Recorder) save(ctx context.Context, now time.Time, batch []*update) (rest []*update, err error) {
	streams := make([]string, len(batch))
	for i, u := range batch {
		streams[i] = u.stream
	}
	var s *saving
	err = r.cfg.Store.Change(ctx, streams, func(c *store.EvidenceChange) error {
		s = &saving{EvidenceChange: c, now: now, limits: r.limits, refused: make(map[Refusal]int)}
		for rest = batch; len(rest) > 0 && s.bytes < batchBytes; rest = rest[1:] {
			if err := s.add(ctx, rest[0]); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return batch, err
	}
	for why, series := range s.refused {
		r.refuse(now, why, series)
	}
	return rest, nil
}

func (s *saving) add(ctx context.Context, u *update) error {
	owner := s.Owners[u.stream]
	switch {
	case owner == nil:
		return nil
	case u.subject == "":
		return s.addToHour(ctx, owner, u)
	}
	return s.addToViewer(ctx, owner, u)
}

func (s *saving) addToHour(ctx context.Context, owner *store.EvidenceOwner, u *update) error {
	var parts []evidence.Series
	for _, part := range u.series[fromStream] {
		if own, ok := Since(part, owner.SinceMs); ok {
			parts = append(parts, own)
		}
	}
	if len(parts) == 0 {
		return nil
	}
	row, err := s.Hour(ctx, u.stream, u.node, u.hourMs)
	if err != nil {
		return err
	}
	text, all, err := s.joined(row.Series, parts)
	if err != nil {
		return err
	}
	growth := bytesOf(text, row.Node) - row.Bytes
	if !s.grow(owner, s.limits, store.EvidenceBytes{Stream: growth}, len(parts)) {
		return nil
	}
	_, last := spanOf(all)
	if slices.ContainsFunc(parts, func(part evidence.Series) bool { return len(part.Samples) == 0 }) {
		last = max(last, s.now.UnixMilli()) // so that the end of a series is read with its samples of the hour before
	}
	row.Series, row.Bytes, row.LastMs = text, row.Bytes+growth, max(row.LastMs, last)
	s.PutHour(row)
	return nil
}

// Since returns a part of a stream's series without what was measured before the stream got its name. ok is false if nothing is left.
func Since(part evidence.Series, sinceMs int64) (_ evidence.Series, ok bool) {
	first := slices.IndexFunc(part.Samples, func(s evidence.Sample) bool { return middleOf(s) >= sinceMs })
	if first < 0 {
		part.Encoder = nil // without a sample, nothing says whose it is
		return part, len(part.Samples) == 0
	}
	part.Samples = part.Samples[first:]
	return part, true
}

func (s *saving) addToViewer(ctx context.Context, owner *store.EvidenceOwner, u *update) error {
	row, err := s.Viewer(ctx, u.stream, u.subject)
	if err != nil {
		return err
	}
	var all, added []evidence.Series
	for _, column := range []struct {
		parts  []evidence.Series
		text   *string
		bytes  *int64
		growth func(int64) store.EvidenceBytes
	}{
		{u.series[fromSession], &row.Sessions, &row.SessionBytes, func(n int64) store.EvidenceBytes { return store.EvidenceBytes{Sessions: n} }},
		{u.series[fromPlayer], &row.Players, &row.PlayerBytes, func(n int64) store.EvidenceBytes { return store.EvidenceBytes{Players: n} }},
	} {
		text, series, err := s.joined(*column.text, column.parts)
		if err != nil {
			return err
		}
		bytes := bytesOf(text, row.Subject)
		if s.grow(owner, s.limits.forViewer(u.subject), column.growth(bytes-*column.bytes), len(column.parts)) {
			*column.text, *column.bytes = text, bytes
			added = append(added, column.parts...)
		} else {
			series = s.unpacked(*column.text)
		}
		all = append(all, series...)
	}
	if len(all) == 0 {
		return nil
	}
	row.FirstMs, row.LastMs = spanOf(all)
	if row.LastMs == 0 { // samples are yet to come, and the row must not be swept as old
		row.FirstMs, row.LastMs = s.now.UnixMilli(), s.now.UnixMilli()
	}
	row.Version++
	row.ViewerVerdict = reopened(s.now, row.ViewerVerdict, added)
	s.PutViewer(row)
	return nil
}

// joined returns the text and the series of a row that has got more parts, and has lost what is expired.
func (s *saving) joined(text string, parts []evidence.Series) (string, []evidence.Series, error) {
	all := withoutExpired(s.unpacked(text), s.now.Add(-Keep).UnixMilli())
	for _, part := range parts {
		var dropped int
		all, dropped = join(all, part)
		s.refused[RowFull] += dropped
	}
	text, err := pack(all)
	s.bytes += len(text)
	return text, all, err
}

// unpacked returns the series of a row. A damaged one starts afresh, since it would otherwise fail every batch that has it.
func (s *saving) unpacked(text string) []evidence.Series {
	all, err := unpack(text, "")
	if err != nil {
		s.refused[Invalid]++
	}
	return all
}

func withoutExpired(all []evidence.Series, oldestMs int64) []evidence.Series {
	all = slices.DeleteFunc(all, func(s evidence.Series) bool { return len(s.Samples) > 0 && endOf(s) < oldestMs })
	for i := range all {
		all[i].Samples = slices.DeleteFunc(all[i].Samples, func(s evidence.Sample) bool { return s.To < oldestMs })
	}
	return all
}

// grow takes room for some parts of series, or counts them as refused.
func (s *saving) grow(owner *store.EvidenceOwner, limits storeLimits, growth store.EvidenceBytes, parts int) (granted bool) {
	if !limits.admits(owner, growth) {
		s.refused[StoreFull] += parts
		return false
	}
	owner.Grow(growth)
	return true
}
