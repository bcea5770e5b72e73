package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/server"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/text"
)

// command looks at an archive, and prints what it finds.
type command func(context.Context, conf.Config, *store.Inspection, io.Writer) error

var commands = map[string]command{"dry-run": dryRun, "verify": verify}

// run returns the exit status.
func (c command) run(ctx context.Context, p *service.Process) int {
	settings := Settings()
	settings.Validate = storageProblems
	cfg, _, err := settings.Load(p)
	if err != nil {
		return config.Exit(err, p.Stdout, p.Stderr)
	}
	log, _ := logging.New(p.Stderr, cfg.Logging)
	in, err := server.Inspect(ctx, cfg, log)
	if err == nil {
		err = errors.Join(c(ctx, cfg, in, p.Stdout), in.Close())
	}
	if err != nil {
		_, _ = fmt.Fprintln(p.Stderr, "moqmesh-archive:", err)
		return 1
	}
	return 0
}

// storageProblems validates what a command needs: a folder or a bucket, and no relay.
func storageProblems(c *conf.Config, _ *config.Report) config.Problems {
	return slices.DeleteFunc(c.Validate(), func(p config.Problem) bool {
		section, _, _ := strings.Cut(p.Key, ".")
		return section != "s3" && section != "retention" && (section != "folder" || c.S3.URL != "")
	})
}

func dryRun(ctx context.Context, cfg conf.Config, in *store.Inspection, out io.Writer) error {
	if absurd := cfg.CheckLimits(); len(absurd) > 0 {
		return absurd
	}
	f, err := server.DryRun(ctx, cfg, in)
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0) // Flush reports its errors
	if len(f.Deleted)+len(f.Hidden) > 0 {
		_, _ = fmt.Fprintln(w, "ACCOUNT\tRULE\tBYTES\tEFFECT")
	}
	rows := func(effects []store.Effect, what string) (sum int64) {
		for _, e := range effects {
			_, _ = fmt.Fprintf(w, "%s\t%s\t%d\t%s\n", text.Printable(e.Account), e.Rule, e.Bytes, what)
			sum += e.Bytes
		}
		return sum
	}
	deleted := rows(f.Deleted, "deleted")
	hidden := rows(f.Hidden, fmt.Sprintf("hidden, and deleted in %v at the earliest", f.Wait.Round(time.Second)))
	_, _ = fmt.Fprintf(w, "of %d bytes, %d would be deleted and %d hidden\n", f.Stored, deleted, hidden)
	return errors.Join(err, w.Flush())
}

func verify(ctx context.Context, _ conf.Config, in *store.Inspection, out io.Writer) error {
	faults := 0
	chunks, bytes, err := in.Verify(ctx, func(f store.Fault) {
		faults++
		_, _ = fmt.Fprintln(out, text.Printable(f.File+": "+f.Problem)) // the last line reports errors
	})
	if err != nil {
		return err
	}
	if _, err = fmt.Fprintf(out, "%d chunks of %d bytes are intact\n", chunks, bytes); faults > 0 {
		return fmt.Errorf("missing or damaged files: %d", faults)
	}
	return err
}
