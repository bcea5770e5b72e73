package archivecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/text"
)

const clipAbout = `Saves a span of a recording as an MP4 file. It has what was on the air, across takeovers and
restarts. Where the format changes, it continues in further files: clip-2.mp4 and so on.

A POSITION counts from the start of the recording (90, 1m30s, 1:30), from its end (-5m), or
is a time (2026-12-29T18:30:00Z; UTC unless it says otherwise).
` + archiveAbout

// clip is the command line of "moqmesh clip".
type clip struct {
	flags   *cli.FlagSet
	archive *archiveClient
	query   url.Values
	output  string
	partial bool
	offAir  bool
}

func newClip() *clip {
	f := cli.NewFlags("moqmesh clip", "URL", clipAbout)
	c := &clip{flags: f, archive: addArchive(f, "`PATH` of the broadcast"), query: url.Values{}}
	for name, usage := range map[string]string{
		"from":  "`POSITION` at which the clip begins; default: the oldest frame",
		"to":    "`POSITION` at which it ends; default: the newest frame",
		"run":   "`ID` of one run; default: the newest timeline, or the one at the time of --from",
		"video": "`NAME` of the video track, or none; default: the best",
		"audio": "`NAME` of the audio track, or none; default: the best",
	} {
		f.Func(name, usage, func(value string) error {
			c.query.Set(name, value)
			return nil
		})
	}
	f.BoolVar(&c.partial, "partial", false, "leave out what is missing or damaged in the archive, instead of failing")
	f.BoolVar(&c.offAir, "off-air", false, "with what the publisher of --run sent as a standby; only for the owner")
	f.StringVar(&c.output, "output", "", "write to `FILE`, or with - to standard output; -o for short")
	return c
}

func (c *clip) Parse(args []string) error {
	cli.AddShortOutput(c.flags, args, &c.output)
	switch err := c.archive.parse(args); {
	case err != nil:
		return err
	case !c.archive.named():
		return c.flags.UsageErrorf("--name is missing")
	case c.output == "":
		return c.flags.UsageErrorf("--output is missing")
	}
	return nil
}

func (c *clip) Run(ctx context.Context, std cli.Streams) error {
	if err := c.archive.connect(ctx, true); err != nil {
		return err
	}
	if c.offAir {
		c.query.Set("off_air", "1")
	}
	if c.partial {
		c.query.Set("partial", "1")
	}
	for part, next := 1, c.archive.address("clip", c.query); next != nil; part++ {
		name := c.output
		if part > 1 {
			if name == "-" {
				return errors.New("the span continues in another format or timeline, which needs another file: give --output a name")
			}
			name, part = freePartName(name, part)
		}
		var err error
		if next, err = c.save(ctx, next, name, std); err != nil {
			return err
		}
	}
	return nil
}

// freePartName returns the first name from a number on that no file has. Only the file that the user has named may be replaced.
func freePartName(first string, number int) (string, int) {
	for ; ; number++ {
		name := fmt.Sprintf("%s-%d%s", strings.TrimSuffix(first, filepath.Ext(first)), number, filepath.Ext(first))
		if _, err := os.Lstat(name); err != nil {
			return name, number
		}
	}
}

// save downloads a clip, and returns the address of the next part; nil = there is none.
func (c *clip) save(ctx context.Context, from *url.URL, name string, std cli.Streams) (next *url.URL, err error) {
	out := std.Out
	if name != "-" {
		file, err := cli.OpenOutput(name)
		if err != nil {
			return nil, fmt.Errorf("--output: %w", text.FileError(err))
		}
		defer func() { _ = file.Close() }() // after an error
		out = file
	}
	res, err := c.archive.call(ctx, http.MethodGet, from)
	if err != nil {
		return nil, err
	}
	defer func() { _ = res.Body.Close() }()
	size, err := io.Copy(out, res.Body)
	if file, ok := out.(io.Closer); ok && name != "-" {
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return nil, fmt.Errorf("%s is incomplete: %w", name, err)
	}
	source := "run " + res.Header.Get("Moqmesh-Run")
	if id := res.Header.Get("Moqmesh-Timeline"); id != "" {
		source = "timeline " + id
	}
	_, _ = fmt.Fprintln(std.Err, text.Printable(fmt.Sprintf("%s: %s, %s from %s s to %s s",
		name, cli.FormatBytes(&size), source, res.Header.Get("Moqmesh-From"), res.Header.Get("Moqmesh-To"))))
	if missing := res.Header.Get("Moqmesh-Missing"); missing != "" {
		_, _ = fmt.Fprintln(std.Err, text.Printable(name+" lacks these seconds, which are missing or damaged in the archive: "+missing))
	}
	query, _, ok := strings.Cut(strings.TrimPrefix(res.Header.Get("Link"), "<?"), `>; rel="next"`)
	if !ok || query == from.RawQuery {
		return nil, nil
	}
	next = new(*from)
	next.RawQuery = query
	return next, nil
}
