package mediabench

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// ArchiveConfig says what to measure of moqmesh-archive, and of the recorder of mediamtx.
type ArchiveConfig struct {
	Config
	Broadcasts int // that are recorded at a time
	History    int // broadcasts with 30 days of recordings
}

// ArchiveResult is one round of one recorder.
type ArchiveResult struct {
	Server string
	Cores  float64
	Memory uint64
	// Stored is the growth of the folder, as a share of the encoder's bytes.
	Stored float64
	// Lost is the video that is missing after the recorder was killed and stayed away for downTime.
	Lost time.Duration
	// Start is the time until it answers with the history in its folder, IdleMemory what it takes then, and List the time to
	// list the 30 days of one broadcast.
	Start, List time.Duration
	IdleMemory  uint64
	// IdleCPU is the CPU time from the end of the startup with a history until idleTime after the listings.
	IdleCPU time.Duration
}

const (
	// settleTime is for recordings to begin, and for caches to fill.
	settleTime = 12 * time.Second
	// downTime is how long a recorder stays away after it was killed.
	downTime = 10 * time.Second
	// idleTime is long enough for the first pass of retention after a start.
	idleTime = 3 * time.Second
)

// recorder is a program that records into the folder "recordings" of its programs.
type recorder interface {
	name() string
	// prepare starts what the recorder needs beside it.
	prepare(ctx context.Context, p *programs) error
	// start starts the recorder, or starts it again, and returns when it answers.
	start(ctx context.Context, p *programs) (*launch.Process, error)
	// feed has it record the film as cam0, cam1 and so on. It is called after each start.
	feed(ctx context.Context, p *programs, broadcasts int) error
	// lost returns how much video is missing within the recording of cam0.
	lost(ctx context.Context) (time.Duration, error)
	// makeHistory turns the recording of cam0 into 30 days of each of several broadcasts, and returns the URL that lists one.
	makeHistory(ctx context.Context, folder string, broadcasts int) (url string, err error)
}

// RunArchive measures the recorders in turn, and returns all rounds.
func RunArchive(ctx context.Context, cfg ArchiveConfig) (results []ArchiveResult, err error) {
	dir, film, err := prepare(ctx, cfg.Config)
	defer func() { _ = os.RemoveAll(dir) }()
	if err != nil {
		return nil, err
	}
	source, err := readFilm(film)
	if err != nil {
		return nil, err
	}
	recorders := []func() recorder{func() recorder { return &ourRecorder{film: source} }}
	if cfg.Mediamtx != "" {
		recorders = append(recorders, func() recorder { return &mediamtxRecorder{film: source} })
	}
	for round := range cfg.Rounds {
		for _, fresh := range recorders {
			r := ArchiveResult{Server: fresh().name()}
			_, _ = fmt.Fprintf(cfg.Progress, "round %d of %d: %s\n", round+1, cfg.Rounds, r.Server)
			for _, measure := range []func(context.Context, *programs, recorder) error{
				func(ctx context.Context, p *programs, rec recorder) error {
					return r.measureLoad(ctx, p, rec, cfg, source)
				},
				func(ctx context.Context, p *programs, rec recorder) error {
					return r.measureCrash(ctx, p, rec, cfg.History)
				},
			} {
				if err := trial(ctx, &programs{cfg: cfg.Config, dir: dir, film: film}, fresh(), measure); err != nil {
					return results, fmt.Errorf("%s: %w", r.Server, err)
				}
			}
			results = append(results, r)
		}
	}
	return results, nil
}

// trial runs a measurement with programs and a folder of its own.
func trial(ctx context.Context, p *programs, rec recorder, measure func(context.Context, *programs, recorder) error) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		p.feeding.Wait()
		if said := p.stop(); err != nil {
			err = fmt.Errorf("%w\n%s", err, said)
		}
		_ = os.RemoveAll(p.folder())
	}()
	if err := rec.prepare(ctx, p); err != nil {
		return err
	}
	return measure(ctx, p, rec)
}

func (p *programs) folder() string { return filepath.Join(p.dir, "recordings") }

// record starts a recorder and its broadcasts, and lets them run for a time.
func record(ctx context.Context, p *programs, rec recorder, broadcasts int, d time.Duration) (*launch.Process, error) {
	process, err := rec.start(ctx, p)
	if err == nil {
		err = rec.feed(ctx, p, broadcasts)
	}
	if err == nil {
		err = timing.Sleep(ctx, d)
	}
	return process, err
}

func (r *ArchiveResult) measureLoad(ctx context.Context, p *programs, rec recorder, cfg ArchiveConfig, f *film) error {
	process, err := record(ctx, p, rec, cfg.Broadcasts, settleTime)
	if err != nil {
		return err
	}
	began, size := time.Now(), folderSize(p.folder())
	before, err := proc.ReadProcess(process.PID())
	if err == nil {
		err = timing.Sleep(ctx, time.Until(began.Add(max(cfg.Duration.Round(f.length), f.length))))
	}
	if err != nil {
		return err
	}
	elapsed, grown := time.Since(began), folderSize(p.folder())-size
	after, err := proc.ReadProcess(process.PID())
	r.Cores, r.Memory = (after.CPU-before.CPU).Seconds()/elapsed.Seconds(), after.RSS
	r.Stored = float64(grown) / (float64(cfg.Broadcasts) * float64(f.bytes) * elapsed.Seconds() / f.length.Seconds())
	return err
}

// measureCrash also measures the history, which it makes of the recording.
func (r *ArchiveResult) measureCrash(ctx context.Context, p *programs, rec recorder, history int) error {
	process, err := record(ctx, p, rec, 1, settleTime+time.Second/2)
	if err != nil {
		return err
	}
	process.Kill()
	if err := timing.Sleep(ctx, downTime); err != nil {
		return err
	}
	if process, err = record(ctx, p, rec, 1, settleTime); err != nil {
		return err
	}
	if r.Lost, err = rec.lost(ctx); err != nil {
		return err
	}
	process.Kill()
	url, err := rec.makeHistory(ctx, p.folder(), history)
	if err != nil {
		return err
	}
	began := time.Now()
	if process, err = rec.start(ctx, p); err != nil {
		return err
	}
	r.Start = time.Since(began)
	started, err := proc.ReadProcess(process.PID())
	if err != nil {
		return err
	}
	var lists [5]time.Duration
	for i := range lists {
		began := time.Now()
		if err := getJSON(ctx, url, new(any)); err != nil {
			return err
		}
		lists[i] = time.Since(began)
	}
	slices.Sort(lists[:])
	r.List = lists[len(lists)/2]
	if err := timing.Sleep(ctx, idleTime); err != nil {
		return err
	}
	idle, err := proc.ReadProcess(process.PID())
	r.IdleMemory, r.IdleCPU = idle.RSS, idle.CPU-started.CPU
	return err
}

func folderSize(dir string) (size int64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error { // files come and go meanwhile
		if err == nil && !e.IsDir() {
			if info, err := e.Info(); err == nil {
				size += info.Size()
			}
		}
		return nil
	})
	return size
}

func download(ctx context.Context, url string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = res.Body.Close() }()
	body, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %.200s", url, res.Status, body)
	}
	return body, err
}

func getJSON(ctx context.Context, url string, into any) error {
	body, err := download(ctx, url)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, into)
}

// ArchiveTable shows the median of each figure, with a column for each recorder.
func ArchiveTable(cfg ArchiveConfig, results []ArchiveResult) string {
	history := fmt.Sprintf("30 days of %d: ", cfg.History)
	return table(fmt.Sprintf("%d broadcasts, %d kbit/s", cfg.Broadcasts, cfg.Bitrate), results, func(r ArchiveResult) string { return r.Server }, []row[ArchiveResult]{
		{"CPU, cores", "%.2f", func(r ArchiveResult) float64 { return r.Cores }},
		{"memory, MB", "%.0f", func(r ArchiveResult) float64 { return float64(r.Memory) / 1e6 }},
		{"stored, % of the encoder's bytes", "%.1f", func(r ArchiveResult) float64 { return 100 * r.Stored }},
		{fmt.Sprintf("lost by a kill and %v away, s", downTime), "%.1f", func(r ArchiveResult) float64 { return r.Lost.Seconds() }},
		{history + "start, ms", "%.0f", func(r ArchiveResult) float64 { return millis(r.Start) }},
		{history + "memory, MB", "%.0f", func(r ArchiveResult) float64 { return float64(r.IdleMemory) / 1e6 }},
		{history + "list one, ms", "%.1f", func(r ArchiveResult) float64 { return millis(r.List) }},
	})
}
