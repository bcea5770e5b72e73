package mediacmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/synthetic"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

const subscribeAbout = `Prints the frames of a track in order, one per line, until the track ends. It starts
at the newest group or, over moq-lite-06 and later, at the oldest one that is at most
--max-age behind it. It waits for the broadcast to start, and for a lost broadcast or
session to come back, and warns of frames that are missing. --json shows the latency of
frames that begin with the time when they were sent, as those of "publish --synthetic" do.

--media writes the video and audio of a broadcast as an MP4:

  moqmesh subscribe URL --name cam.hang --media -o recording.mp4
  moqmesh subscribe URL --name cam.hang --media --max-age 500ms | ffplay -i -

A recording is read from its beginning with --name NAME/.rewind/RUN.hang --start 0.

-o overwrites an existing file, but not before there is something to write.

With several relays it moves to the next when its own fails. It continues after the last
frame or, if a standby replaces the publisher, at the standby's newest group.
` + ConnectAbout + severalAbout

// subscribe is the command line of "moqmesh subscribe".
type subscribe struct {
	flags *cli.FlagSet
	conn  *Connection

	name, track string
	output      string // "" and "-" = standard output
	raw, json   bool
	media       bool
	start       uint64
	count       uint64
	maxAge      time.Duration
	priority    uint
	timeout     time.Duration
	once        bool

	follower *client.Follower
	recorder *media.Recorder // of --media; nil before the first catalog
	warnings warningLog
}

func newSubscribe() *subscribe {
	f := cli.NewFlags("moqmesh subscribe", "URL...", subscribeAbout)
	s := &subscribe{flags: f, conn: addRelays(f)}
	f.StringVar(&s.name, "name", "", "`PATH` of the broadcast, unless URL ends in /NAME.hang or #NAME")
	f.StringVar(&s.track, "track", synthetic.Track, "`NAME` of the track")
	f.BoolVar(&s.raw, "raw", false, "print payloads without line ends")
	f.BoolVar(&s.media, "media", false, "write all video and audio as an MP4")
	f.StringVar(&s.output, "output", "", "write to `FILE`, or with - to standard output even if that is a terminal; -o for short")
	f.BoolVar(&s.json, "json", false, "print a JSON object for each frame, without its payload")
	f.Uint64Var(&s.start, "start", 0, "start at group `N`, or the oldest one after it that the relay still has")
	f.Uint64Var(&s.count, "count", 0, "exit after `N` frames; 0 = never")
	f.DurationVar(&s.maxAge, "max-age", 5*time.Second, "skip groups that are more than this behind the newest one")
	f.UintVar(&s.priority, "priority", 128, "`0-255`; higher is more urgent")
	f.DurationVar(&s.timeout, "timeout", 0, "how long to wait for the relay and the broadcast; 0 = no limit")
	f.BoolVar(&s.once, "once", false, "exit when the session or the broadcast ends; do not reconnect")
	return s
}

func (s *subscribe) Parse(args []string) error {
	cli.AddShortOutput(s.flags, args, &s.output)
	_, err := s.conn.parse(args, 0)
	if err == nil && s.name == "" {
		s.name, err = s.conn.takeName()
	}
	if err != nil {
		return err
	}
	switch {
	case s.name == "":
		return s.flags.UsageErrorf("--name is missing")
	case s.raw && s.json:
		return s.flags.UsageErrorf("--raw and --json exclude each other")
	case s.media && (s.raw || s.json || s.flags.Given("track")):
		return s.flags.UsageErrorf("--media goes with neither --raw, --json nor --track")
	case s.priority > math.MaxUint8:
		return s.flags.UsageErrorf("--priority is not 0 to 255")
	case s.timeout < 0 || s.maxAge < 0:
		return s.flags.UsageErrorf("--timeout and --max-age are not negative")
	}
	if s.name, err = wire.CleanPath(s.name); err != nil {
		return s.flags.UsageErrorf("--name: %w", err)
	}
	return nil
}

func (s *subscribe) options() moq.SubscribeOptions {
	opts := moq.SubscribeOptions{Priority: uint8(s.priority), MaxAge: s.maxAge}
	if s.flags.Given("start") {
		opts.Start = moq.Start{Kind: moq.StartAt, Group: s.start}
	}
	return opts
}

func (s *subscribe) Run(ctx context.Context, std cli.Streams) (err error) {
	if s.media && s.output == "" && isScreen(std.Out) {
		return s.flags.UsageErrorf(`an MP4 would garble the terminal: write it to a file with "-o FILE", pipe it, or insist with "-o -"`)
	}
	l, err := s.conn.link(ctx, lite.RoleSubscriber, s.once, std.Err)
	if err != nil {
		return err
	}
	if s.output != "" && s.output != "-" {
		var file io.WriteCloser
		if file, err = cli.OpenOutput(s.output); err != nil {
			return err
		}
		defer func() { err = cmp.Or(err, file.Close()) }()
		std.Out = file
	}
	l.cfg.Expect, s.warnings.log, s.warnings.replay = []string{s.name}, l.cfg.Log, replay.Within(s.name)
	m := &meter{}
	p := &printer{w: std.Out, raw: s.raw, json: s.json, meter: m, now: time.Now}
	return m.watched(ctx, l.con, !cli.IsTerminal(std.Out), func() error {
		return l.during(ctx, func(ctx context.Context) error {
			if err := s.connected(ctx, l); err != nil {
				return err
			}
			return s.follow(ctx, l, p)
		})
	})
}

// isScreen says whether w is a terminal, and not the null device, which looks like one.
func isScreen(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok || !cli.IsTerminal(f) {
		return false
	}
	info, err := f.Stat()
	null, nullErr := os.Stat(os.DevNull)
	return err == nil && nullErr == nil && !os.SameFile(info, null)
}

// follow reads the track for as long and as often as there is one.
func (s *subscribe) follow(ctx context.Context, l *link, p *printer) error {
	defer s.warnings.summarize()
	s.follower = &client.Follower{Origin: l.cfg.Origin, Name: s.name, Repeats: s.media} // a recorder needs them to keep its time
	began := time.Now()
	for {
		finding, cancel := announcedWithin(ctx, s.name, s.timeout)
		found := l.explainWait(s.name)
		b, suffix, replaced, err := s.follower.Find(finding)
		found()
		cancel()
		if err != nil {
			return err
		}
		if replaced {
			l.cfg.Log.Info("another publisher has taken over", "broadcast", s.name)
			if s.recorder != nil {
				s.recorder.Replace()
			}
		}
		if s.media {
			err = s.record(ctx, b, suffix, p.w, p.meter)
		} else {
			err = s.read(ctx, p)
		}
		switch {
		case err == nil && (s.once || s.enough(p.meter) || !s.follower.Succeeded(ctx)):
			if s.media && p.meter.total().Frames > 0 && s.recorder.Empty() {
				return fmt.Errorf("record %q: none of its frames can be used", s.name)
			}
			return nil
		case err == nil:
			continue
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case s.once, errors.Is(err, moq.ErrNotFound), !client.Temporary(err):
			if s.media {
				return fmt.Errorf("record %q: %w", s.name, err)
			}
			if errors.Is(err, moq.ErrNotFound) && !s.flags.Given("track") && strings.HasSuffix(s.name, mediaSuffix) {
				return fmt.Errorf("track %q of %q: %w; --media records its video and audio", s.track, s.name, err)
			}
			return fmt.Errorf("track %q of %q: %w", s.track, s.name, err)
		case client.Hidden(s.name) && s.timeout > 0 && time.Since(began) >= s.timeout && p.meter.total().Frames == 0:
			return notAnnounced(s.name) // nobody could tell us before
		}
		if s.media {
			l.cfg.Log.Warn("recording interrupted; will retry", "broadcast", s.name, "err", err)
		} else {
			l.cfg.Log.Warn("track ended; will retry", "track", s.track, "err", err)
		}
		if err := s.follower.Pause(ctx); err != nil {
			return err
		}
	}
}

// enough reports whether --count is reached.
func (s *subscribe) enough(m *meter) bool { return s.count > 0 && m.total().Frames >= s.count }

// connected waits for the first session.
func (s *subscribe) connected(ctx context.Context, l *link) error {
	if s.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, s.timeout, fmt.Errorf("no session with the relay within %v", s.timeout))
		defer cancel()
	}
	_, err := l.firstSession(ctx)
	return err
}

// read prints the track of one broadcast.
func (s *subscribe) read(ctx context.Context, p *printer) error {
	for f, err := range s.follower.Frames(ctx, s.track, s.options()) {
		if err == nil {
			s.warnings.gap(s.track, f.Gap)
			err = p.frame(f)
		}
		if err != nil {
			return err
		}
		if s.enough(p.meter) {
			return nil
		}
	}
	s.warnings.gap(s.track, s.follower.FinalGap(s.track))
	return nil
}

// find waits up to patience for a broadcast; 0 = no limit. suffix is the part of the path below the announced name.
func find(ctx context.Context, origin *moq.Origin, path string, patience time.Duration) (b *moq.Broadcast, suffix string, err error) {
	ctx, cancel := announcedWithin(ctx, path, patience)
	defer cancel()
	return client.Find(ctx, origin, path)
}

// announcedWithin bounds the wait for a broadcast; 0 = no limit.
func announcedWithin(ctx context.Context, path string, patience time.Duration) (context.Context, context.CancelFunc) {
	if patience == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeoutCause(ctx, patience, notAnnounced(path))
}

func notAnnounced(path string) error {
	return cli.NotFoundError(fmt.Sprintf("broadcast %q is not announced", path))
}
