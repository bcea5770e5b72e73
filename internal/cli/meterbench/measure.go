package meterbench

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/lab/verdict"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// The targets hold for a fleet of TargetSize. They are printed beside results, and never asserted.
const (
	TargetSize   = 1000
	TargetCores  = 0.5
	TargetReport = time.Second
)

// Warmup is the time after which every agent has its files, and every session a checkpoint.
const Warmup = 20 * time.Second

// CPU returns the CPU time of the API so far.
func (f *Fleet) CPU() (time.Duration, error) {
	p, err := proc.ReadProcess(f.api.PID())
	return p.CPU, err
}

// Meter runs all agents, and returns the average number of cores used in a window after a warm-up. cpu reads the CPU time.
func (f *Fleet) Meter(
	ctx context.Context, warmup, window time.Duration, cpu func() (time.Duration, error),
) (cores float64, err error) {
	var agents sync.WaitGroup
	defer agents.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	for node := range f.nodes {
		agents.Go(func() { stop(f.runAgent(ctx, node)) })
	}
	if timing.Sleep(ctx, warmup) != nil {
		return 0, context.Cause(ctx)
	}
	began := time.Now()
	before, err := cpu()
	if err != nil {
		return 0, err
	}
	if timing.Sleep(ctx, window) != nil {
		return 0, context.Cause(ctx)
	}
	after, err := cpu()
	return (after - before).Seconds() / time.Since(began).Seconds(), err
}

// Booked returns the viewing time that the API has booked, divided by the number of open sessions.
func (f *Fleet) Booked(ctx context.Context) (time.Duration, error) {
	report, _, err := f.operator.Usage(ctx, url.Values{"scope": {"*"}})
	if err != nil {
		return 0, err
	}
	if len(report.Usage) != 1 {
		return 0, fmt.Errorf("booked %+v, want the usage of viewers alone", report.Usage)
	}
	return time.Duration(report.Usage[0].Seconds) * time.Second / time.Duration(len(f.nodes)*openSessions), nil
}

// Report is the median time that a usage report takes.
type Report struct {
	Query string
	Took  time.Duration
}

// ReportMonth gives every account viewers in three regions in every hour of a month, and times reports of that.
func (f *Fleet) ReportMonth(ctx context.Context) (reports []Report, err error) {
	if err := f.bookMonth(ctx); err != nil {
		return nil, err
	}
	for _, query := range []string{"by=account", "by=stream&format=csv", "by=account,region"} {
		var took []float64
		for range 5 {
			began := time.Now()
			if _, err := f.operator.Ask(ctx, http.MethodGet, "/v1/usage?scope=*&"+query, "", nil); err != nil {
				return nil, fmt.Errorf("report %s: %w", query, err)
			}
			took = append(took, float64(time.Since(began)))
		}
		reports = append(reports, Report{query, time.Duration(verdict.Median(took))})
	}
	return reports, nil
}

// bookMonth uploads the usage of all regions at once and in full batches, since the API rests for up to 3 s whenever
// it has stored the uploads that were waiting.
func (f *Fleet) bookMonth(ctx context.Context) error {
	const days, watchedRegions, batchSize = 30, 3, 1000
	var uploads errgroup.Group
	for region := range watchedRegions {
		node := region * len(f.nodes) / regions
		uploads.Go(func() error {
			for batch := range slices.Chunk(f.dailySessions(node, days), batchSize) {
				if err := f.upload(ctx, "/v1/usage", node, batch); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := uploads.Wait(); err != nil {
		return err
	}
	return f.checkBooked(ctx, watchedRegions*days*24*time.Hour)
}

// dailySessions returns a session of each stream for the whole of each past day, the oldest first.
func (f *Fleet) dailySessions(node, days int) (records []sessionlog.Record) {
	now := time.Now().UTC()
	for day := -days; day < 0; day++ {
		for range f.streams {
			records = append(records, f.session(node, len(records), now.AddDate(0, 0, day), now.AddDate(0, 0, day+1)))
		}
	}
	return records
}

// checkBooked returns an error unless reports show each stream as watched for a time, within 1 %.
func (f *Fleet) checkBooked(ctx context.Context, want time.Duration) error {
	booked, err := f.Booked(ctx)
	if err != nil {
		return err
	}
	if got := booked * openSessions; (got - want).Abs() > want/100 {
		return fmt.Errorf("the API reports %v of viewing for each stream, want %v", got, want)
	}
	return nil
}
