package store

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
)

// benchBoth runs a benchmark on both databases, with a stream of so many seats, viewers
// and people who wait.
func benchBoth(b *testing.B, seats, seated, waiting int64, run func(b *testing.B, s *Store)) {
	for _, kind := range []string{"sqlite", "postgres"} {
		b.Run(fmt.Sprintf("%s/%d seated, %d waiting", kind, seated, waiting), func(b *testing.B) {
			at := filepath.Join(b.TempDir(), "db")
			if kind == "postgres" {
				at = testpostgres.Start(b).Database()
			}
			s, err := Open(at)
			if err != nil {
				b.Fatal(err)
			}
			defer s.Close()
			if err := s.Migrate(b.Context()); err != nil {
				b.Fatal(err)
			}
			if err := fillStream(b.Context(), s, seats, seated, waiting); err != nil {
				b.Fatal(err)
			}
			run(b, s)
		})
	}
}

// timed repeats a call and reports the fastest, too: that does not depend on what else the
// machine does.
func timed(b *testing.B, call func(n int) error) {
	best := time.Hour
	for n := 0; b.Loop(); n++ {
		began := time.Now()
		if err := call(n); err != nil {
			b.Fatal(err)
		}
		best = min(best, time.Since(began))
	}
	b.ReportMetric(float64(best.Microseconds()), "best-µs/op")
}

// BenchmarkSeat seats viewers one after the other.
func BenchmarkSeat(b *testing.B) {
	for _, seated := range []int64{1100, 20_100} {
		benchBoth(b, 1<<40, seated, 0, func(b *testing.B, s *Store) {
			timed(b, func(n int) error {
				who := fmt.Sprint("new ", n)
				_, err := s.Seat(b.Context(), viewer(who, who, noon.Add(time.Duration(n)*time.Millisecond)), who)
				return err
			})
		})
	}
}

// BenchmarkWait is the call that everybody in a waiting room repeats.
func BenchmarkWait(b *testing.B) {
	for _, waiting := range []int64{500, 5000} {
		benchBoth(b, 1000, 1000, waiting, func(b *testing.B, s *Store) {
			timed(b, func(int) error {
				p, err := s.Seat(b.Context(), viewer("x", "x", noon), fmt.Sprint(waiting-100))
				if p.Seated {
					b.Fatal("there is a seat")
				}
				return err
			})
		})
	}
}

// BenchmarkTokens lists the tokens of an account that has none, among 100,000 of another.
func BenchmarkTokens(b *testing.B) {
	benchBoth(b, 1<<40, 100_000, 0, func(b *testing.B, s *Store) {
		for b.Loop() {
			if _, err := s.Tokens(b.Context(), noon, "tn_b", "", "", 1000); err != nil {
				b.Fatal(err)
			}
		}
	})
}
