package store

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/retention"
)

// warnEvery is how often a warning of retention is repeated.
const warnEvery = time.Hour

// Effect is how much a rule removes of an account.
type Effect struct {
	Account string
	Rule    retention.Rule
	Bytes   int64
}

type cause struct {
	account string
	rule    retention.Rule
}

// tally adds up bytes.
type tally map[cause]int64

// add counts a range of the bytes of a cut.
func (t tally) add(account string, c retention.Cut, from, to int64) {
	for rule, bytes := range c.Rules(from, to) {
		t[cause{account, rule}] += bytes
	}
}

func (t tally) effects() (all []Effect) {
	for c, bytes := range t {
		all = append(all, Effect{c.account, c.rule, bytes})
	}
	slices.SortFunc(all, func(a, b Effect) int { return cmp.Or(cmp.Compare(a.Account, b.Account), cmp.Compare(a.Rule, b.Rule)) })
	return all
}

// logDeletion counts and logs a deletion. Each one passes here before its files are removed.
func (s *Store) logDeletion(e Effect, details ...any) {
	log := s.log.With("rule", string(e.Rule), "scope", e.Account, "bytes", e.Bytes)
	if e.Rule != retention.Order {
		s.Counters.DeletedBytes.Add(uint64(e.Bytes))
	}
	if e.Rule == retention.MinFree {
		s.Counters.EvictedBytes.Add(uint64(e.Bytes))
		log.Warn("recording deleted early: the disk is full", "cure", "add space, or lower the limits of retention")
		return
	}
	log.Info("recording deleted", details...)
}

func (s *Store) warnOfHold(held tally, terms retention.Terms) {
	warned := s.retainer.warned
	maps.DeleteFunc(warned, func(_ cause, at time.Time) bool { return terms.Wait == 0 || time.Since(at) >= warnEvery })
	var sum int64
	for _, e := range held.effects() {
		sum += e.Bytes
		if c := (cause{e.Account, e.Rule}); warned[c].IsZero() {
			warned[c] = time.Now()
			cure := "if the limit is a mistake, correct it"
			if terms.Earliest < terms.Now && (e.Rule == retention.Age || e.Rule == retention.AccountAge) {
				cure = "the clock has jumped or the archive was down: check the clock and the limit"
			}
			s.log.Warn("recordings hidden; they will be deleted after the hold",
				"rule", string(e.Rule), "scope", e.Account, "bytes", e.Bytes, "wait", terms.Wait.Round(time.Second), "cure", cure)
		}
	}
	s.Counters.Hidden.Store(sum)
}

// warnOfDisk warns while the free space is less than a twentieth of the disk above minFree.
func (s *Store) warnOfDisk(minFree int64) {
	free, size, err := s.Space()
	if err == nil && minFree > 0 && free < minFree+size/20 && time.Since(s.retainer.filling) >= warnEvery {
		s.retainer.filling = time.Now()
		s.log.Warn("disk is nearly full", "bytes", free, "limit", minFree, "cure", "add space, or lower the limits of retention")
	}
}
