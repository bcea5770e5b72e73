package quality

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// bytesOf estimates what the text of a row takes in the store, with the row's other columns and its entries in indexes.
func bytesOf(text, key string) int64 {
	const overhead, copiesOfKey = 150, 3
	if text == "" {
		return 0
	}
	return int64(len(text) + overhead + copiesOfKey*len(key))
}

// saving is one attempt to add a batch of updates to the store.
type saving struct {
	*store.EvidenceChange
	now     time.Time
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
		s = &saving{EvidenceChange: c, now: now, refused: make(map[Refusal]int)}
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
	owner.Grown[store.StreamRoom] += growth
	row.Scope = owner.Scope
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
	owner.Grown[row.Room()] -= row.Bytes
	var sessions, players []evidence.Series
	row.Sessions, sessions, err = s.joined(row.Sessions, u.series[fromSession])
	if err != nil {
		return err
	}
	row.Players, players, err = s.joined(row.Players, slices.Concat(u.series[fromPlayer], u.series[fromStranger]))
	if err != nil {
		return err
	}
	all, added := slices.Concat(sessions, players), slices.Concat(u.series[:]...)
	row.Scope, row.Unverified = owner.Scope, tokenid.Anonymous(row.Subject) && len(sessions) == 0
	row.Bytes = bytesOf(row.Sessions, row.Subject) + bytesOf(row.Players, row.Subject)
	owner.Grown[row.Room()] += row.Bytes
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
