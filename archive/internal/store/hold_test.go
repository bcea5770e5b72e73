package store

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
)

const day, year = 24 * time.Hour, 365 * 24 * time.Hour

// site is a store with a clock that can be set, and a disk that holds only chunks.
type site struct {
	*Store
	t      *testing.T
	dir    string
	log    *testlog.Log
	policy Policy
	offset time.Duration // of the clock
	disk   int64
}

func withSite(t *testing.T, p Policy, test func(*site)) {
	synctest.Test(t, func(t *testing.T) {
		p.Hold = day
		s := &site{t: t, dir: t.TempDir(), policy: p, disk: 1 << 30}
		s.kill(0)
		test(s)
	})
}

// kill starts another process after a downtime.
func (s *site) kill(down time.Duration) {
	s.dir = crashed(s.t, s.dir)
	time.Sleep(down)
	s.Store, s.log = open(s.t, s.dir, Options{
		Clock: func() time.Time { return time.Now().Add(s.offset) },
		Space: func() (int64, int64, error) { return s.disk - s.used(), s.disk, nil },
	})
	s.Retain(s.t.Context(), s.policy)
}

func (s *site) used() (bytes int64) {
	for _, r := range s.All() {
		bytes += r.Size()
	}
	return bytes
}

// record adds an ended run with chunks of equal size.
func (s *site) record(broadcast string, chunks uint64, step time.Duration) {
	w := video(s.t, s.Store, broadcast, "run")
	record(s.t, w, 100, 100+chunks, step)
	check(s.t, w.Close())
	check(s.t, w.run.End())
}

// after runs retention for a time and the grace. Then it demands how many chunks are listed and readable, and how many are stored.
func (s *site) after(d time.Duration, wantListed, wantStored int) {
	s.t.Helper()
	for _, wait := range []time.Duration{0, d, Grace} {
		time.Sleep(wait)
		s.Retain(s.t.Context(), s.policy)
	}
	got, readable := 0, 0
	for _, r := range s.All() {
		got += len(listed(s.t, r.Track("video")))
		for group := range uint64(20) {
			readable += stored(s.t, r.Track("video"), 100+group) / 2
		}
	}
	if files := len(chunkFiles(s.t, s.dir)); got != wantListed || readable != wantListed || files != wantStored {
		s.t.Fatalf("%d chunks are listed, %d readable, %d stored; want %d of %d. Log:\n%s", got, readable, files, wantListed, wantStored, s.log)
	}
}

func (s *site) expectLog(words ...string) {
	s.t.Helper()
	for _, w := range words {
		if s.log.Count(w) == 0 {
			s.t.Errorf("no %q in the log:\n%s", w, s.log)
		}
	}
}

func TestMistakeHidesUntilCorrected(t *testing.T) {
	for rule, wrong := range map[string]Policy{
		"age": {Limits: Limits{Age: time.Minute}}, "bytes": {Limits: Limits{Bytes: 1}}, "min_free": {MinFree: 1 << 30, RingBuffer: true},
		"account_age": {Account: Limits{Age: time.Minute}}, "account_bytes": {Accounts: map[string]Limits{"a": {Bytes: 1}}},
	} {
		t.Run(rule, func(t *testing.T) {
			withSite(t, Policy{Account: Limits{Age: time.Minute}, Accounts: map[string]Limits{"a": {Age: year}}}, func(s *site) {
				s.record("a/cam", 4, time.Minute)
				right := s.policy
				s.policy, s.policy.Hold = wrong, day
				s.after(12*time.Hour, 0, 4)
				s.expectLog("recordings hidden", "rule="+rule+" scope=a bytes=")
				s.kill(3 * day)
				s.after(11*time.Hour, 0, 4)
				s.policy = right
				s.after(0, 4, 4)

				s.policy, s.policy.Hold = wrong, day
				s.after(23*time.Hour, 0, 4)
				s.kill(0)
				size := s.used()
				s.after(time.Hour, 0, 0)
				s.expectLog("recording deleted")
				if got := s.Counters.DeletedBytes.Load(); got != uint64(size) || s.Counters.Hidden.Load() != 0 {
					s.t.Errorf("%d of %d bytes count as deleted, %d as hidden", got, size, s.Counters.Hidden.Load())
				}
			})
		})
	}
}

func TestEachValueHasItsOwnHold(t *testing.T) {
	withSite(t, Policy{Limits: Limits{Age: 10*day + time.Hour}}, func(s *site) {
		s.record("cam", 10, day)
		s.policy.Age = 6*day + time.Hour
		s.after(12*time.Hour, 5, 9) // the lasting limit goes on deleting
		s.policy.Age = 3*day + time.Hour
		s.after(12*time.Hour, 2, 5)
		s.after(12*time.Hour, 1, 1)
	})
}

func TestWrongClock(t *testing.T) {
	for name, test := range map[string]func(*site){
		"ahead in the process that recorded": func(s *site) {
			s.offset = year
			s.after(2*day, 2, 2)
		},
		"ahead in a later process": func(s *site) {
			s.kill(0)
			s.offset = year
			s.after(23*time.Hour, 0, 2)
			s.expectLog("check the clock")
			s.offset = 0
			s.after(2*day, 2, 2)
		},
		"ahead at the start": func(s *site) {
			s.offset = year
			s.kill(0)
			s.after(23*time.Hour, 0, 2)
			s.offset = 0
			s.kill(0)
			s.after(2*day, 2, 2)
		},
		"ahead at the stop": func(s *site) {
			s.offset = year
			s.after(0, 2, 2)
			s.offset = 0
			s.kill(0)
			s.after(day, 2, 2)
		},
		"behind while recording, and ahead at the stop": func(s *site) {
			s.offset = -20 * year
			s.record("later", 3, time.Minute)
			s.offset = year
			s.after(0, 5, 5)
			s.offset = 0
			s.kill(0)
			s.after(29*day, 5, 5)
		},
		"behind while recording": func(s *site) {
			s.offset = -20 * year
			s.kill(0)
			s.record("later", 3, time.Minute)
			s.after(0, 5, 5)
			s.offset = 0
			s.kill(0)
			s.after(29*day, 5, 5)
		},
		"right after a long downtime": func(s *site) {
			s.kill(year)
			s.after(23*time.Hour, 0, 2)
			s.after(time.Hour, 0, 0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withSite(t, Policy{Limits: Limits{Age: 30 * day}}, func(s *site) {
				s.record("cam", 2, time.Minute)
				s.after(0, 2, 2)
				test(s)
				s.after(30*day, 0, 0)
			})
		})
	}
}

func TestRecordingsWithoutHistoryAreHeld(t *testing.T) {
	withSite(t, Policy{Limits: Limits{Age: time.Minute}}, func(s *site) {
		s.dir = "testdata/format-1"
		s.kill(year)
		s.after(23*time.Hour, 0, 4)
		check(s.t, os.WriteFile(filepath.Join(s.dir, historyFile), []byte("{"), 0o600))
		s.kill(0)
		s.after(23*time.Hour, 0, 4)
		s.after(time.Hour, 0, 0)
	})
}

func TestLargestAccountGivesWay(t *testing.T) {
	withSite(t, Policy{MinFree: 1000, RingBuffer: true}, func(s *site) {
		s.record("small/cam", 2, time.Minute)
		size := s.used() / 2
		s.record("medium/cam", 6, time.Minute)
		s.record("large/cam", 10, time.Minute)
		s.disk = 1000 + 18*size
		s.after(0, 18, 18)
		s.expectLog("disk is nearly full")
		s.policy.Accounts = map[string]Limits{"small": {Bytes: 1}} // being hidden does not put it first
		s.disk -= 6 * size
		s.after(0, 10, 12)
		expectGroups(s.t, s.Run("medium/cam", "").Track("video"), 101, 106)
		expectGroups(s.t, s.Run("large/cam", "").Track("video"), 105, 110)
		s.expectLog("deleted early", "rule=min_free scope=large")
	})
}

func TestSecondMistakeIsWarnedOfToo(t *testing.T) {
	withSite(t, Policy{}, func(s *site) {
		s.record("a/cam", 4, time.Minute)
		for range 2 {
			s.policy.Age = time.Minute
			s.after(5*time.Minute, 0, 4)
			s.policy.Age = year
			s.after(0, 4, 4)
		}
		if n := s.log.Count("recordings hidden"); n != 2 {
			s.t.Errorf("%d warnings, want 2", n)
		}
	})
}

func TestFullDiskCostsNoRecording(t *testing.T) {
	for name, test := range map[string]struct {
		ringBuffer bool
		free       int64
	}{"by default": {false, 9990}, "if deleting would be in vain": {true, 4000}} {
		t.Run(name, func(t *testing.T) {
			withSite(t, Policy{MinFree: 10_000, RingBuffer: test.ringBuffer}, func(s *site) {
				s.record("a/cam", 4, time.Minute)
				w := video(s.t, s.Store, "b/cam", "run")
				s.disk = s.used() + test.free
				s.after(2*day, 4, 4)
				s.expectLog("recording stopped: the disk is full")
				_, _, err := w.Resume(s.t.Context(), 0)
				check(s.t, err)
				if err := w.Append(0, frame(0, 0)); !errors.Is(err, ErrDiskFull) {
					s.t.Errorf("a frame for the full disk: %v", err)
				}
				s.disk = 1 << 30
				s.CheckSpace()
				check(s.t, errors.Join(w.Append(0, frame(0, 0)), w.Close()))
			})
		})
	}
}

func TestHoldSparesOnlyEarlierRecordings(t *testing.T) {
	for name, strict := range map[string]Policy{
		"age": {Limits: Limits{Age: time.Minute}}, "bytes": {Limits: Limits{Bytes: 1}},
		"account_age": {Account: Limits{Age: time.Minute}}, "an account's own": {Accounts: map[string]Limits{"a": {Bytes: 1}}},
	} {
		t.Run(name, func(t *testing.T) {
			withSite(t, Policy{}, func(s *site) {
				s.record("a/before", 4, time.Minute)
				s.policy, s.policy.Hold = strict, day
				s.after(time.Hour, 0, 4)
				s.record("a/after", 3, time.Minute)
				s.after(time.Minute, 0, 4)
				s.record("a/crashed", 2, time.Minute)
				s.kill(time.Second)
				s.after(time.Minute, 0, 4)
				s.policy = Policy{Hold: day}
				s.after(0, 4, 4)
			})
		})
	}
}
