package mediacmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/synthetic"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

const publishAbout = `Publishes a broadcast with one track until the input ends or you interrupt it.
The input is FILE or standard input, and each line becomes a frame. Video needs --media,
and other binary input --raw, which makes a frame of every --frame-size bytes. --synthetic
generates frames, which carry the time when they were sent in their first 8 bytes.
Reading starts once the relay is connected, with --on-demand once somebody subscribes.

--media publishes the video and audio of an MP4 or MPEG-TS, from a file or as
ffmpeg writes it. Browsers play them, and "moqmesh subscribe --media" records them:

  ffmpeg -re -i in.mp4 -c copy -f mpegts - | moqmesh publish URL --name cam.hang --media

With several relays it is connected to all of them, and stays on the air while one lives.
` + ConnectAbout + severalAbout

// publish is the command line of "moqmesh publish".
type publish struct {
	flags *cli.FlagSet
	conn  *Connection

	name, track        string
	cost               uint64
	synthetic          bool
	raw                bool
	media, loop        bool
	program            int
	hlsTarget, hlsPart time.Duration
	msfVersion         string
	rate               float64
	frameSize          int
	groupSize          int
	onDemand           bool
	once, json         bool

	file string // "" = standard input
}

func newPublish() *publish {
	f := cli.NewFlags("moqmesh publish", "URL... [FILE]", publishAbout)
	p := &publish{flags: f, conn: addRelays(f)}
	f.StringVar(&p.name, "name", "", "`PATH` of the broadcast, unless URL ends in /NAME.hang or #NAME")
	f.StringVar(&p.track, "track", synthetic.Track, "`NAME` of the track")
	f.Uint64Var(&p.cost, "cost", 0, "publish as a standby: announce the broadcast at the price `N` while nobody subscribes, say 10000000; needs moq-lite-06 or later")
	f.BoolVar(&p.synthetic, "synthetic", false, "generate frames")
	f.BoolVar(&p.raw, "raw", false, "split the input by size, not by lines")
	f.BoolVar(&p.media, "media", false, "publish the video and audio of an MP4 or MPEG-TS")
	f.BoolVar(&p.loop, "loop", false, "repeat the FILE of --media until you interrupt it")
	f.IntVar(&p.program, "program", 0, "`NUMBER` of the program of an MPEG-TS, with --media; 0 = the first that can be played")
	f.DurationVar(&p.hlsTarget, "hls-target", 0, "target `DURATION` of HLS segments, with --media, 2s to 10s; 0 = the interval between key frames")
	f.DurationVar(&p.hlsPart, "hls-part", hlsindex.DefaultPart, "`DURATION` of the parts of Low-Latency HLS, with --media, from 200ms")
	f.StringVar(&p.msfVersion, "msf-version", "1", "`VERSION` that the MSF catalog states, with --media: 1, draft-01 or draft-02; players accept different ones")
	f.Float64Var(&p.rate, "rate", 0, "`FRAMES` per second; 0 = 30 with --synthetic, otherwise as fast as the input arrives")
	f.SizeVar(&p.frameSize, "frame-size", 1000, "`BYTES` of a frame, with --synthetic or --raw")
	f.IntVar(&p.groupSize, "group-size", 0, "`FRAMES` in a group; 0 = 30 with --synthetic, otherwise 1")
	f.BoolVar(&p.onDemand, "on-demand", false, "start when somebody subscribes")
	f.BoolVar(&p.once, "once", false, "exit when the session ends; do not reconnect")
	f.BoolVar(&p.json, "json", false, "print a JSON object for each session, and one at the end")
	return p
}

func (p *publish) Parse(args []string) error {
	rest, err := p.conn.parse(args, 1)
	if err != nil {
		return err
	}
	if p.name == "" {
		if p.name, err = p.conn.takeName(); err != nil {
			return err
		}
	}
	switch {
	case p.synthetic && (p.raw || p.onDemand || len(rest) > 0):
		return p.flags.UsageErrorf("--synthetic takes no input to wait for or cut")
	case p.media && (p.synthetic || p.raw || p.onDemand || p.flags.Given("track") || p.flags.Given("rate")):
		return p.flags.UsageErrorf("--media goes with neither --synthetic, --raw, --on-demand, --track nor --rate: the film says all that")
	case p.loop && (!p.media || len(rest) == 0 || rest[0] == "-"):
		return p.flags.UsageErrorf("--loop needs --media and a FILE")
	case p.program != 0 && (!p.media || p.program < 0 || p.program > math.MaxUint16):
		return p.flags.UsageErrorf("--program needs --media and a number from 1 to %d", math.MaxUint16)
	case hlsindex.CheckTarget(p.hlsTarget) != nil:
		return p.flags.UsageErrorf("--hls-target: %v", hlsindex.CheckTarget(p.hlsTarget))
	case hlsindex.CheckPart(p.hlsPart) != nil:
		return p.flags.UsageErrorf("--hls-part: %v", hlsindex.CheckPart(p.hlsPart))
	case media.CheckMSFVersion(p.msfVersion) != nil:
		return p.flags.UsageErrorf("--msf-version: %v", media.CheckMSFVersion(p.msfVersion))
	case p.cost > moq.MaxCost:
		return p.flags.UsageErrorf("--cost is at most %d", uint64(moq.MaxCost))
	case p.name == "":
		return p.flags.UsageErrorf("--name is missing")
	case p.frameSize < 1:
		return p.flags.UsageErrorf("--frame-size is below 1")
	case p.rate < 0 || math.IsNaN(p.rate):
		return p.flags.UsageErrorf("--rate is negative")
	}
	if len(rest) > 0 && rest[0] != "-" {
		p.file = rest[0]
	}
	if err := p.check(); err != nil {
		return p.flags.UsageErrorf("%w", err)
	}
	if p.name, err = wire.ParsePath(p.name); err != nil {
		return p.flags.UsageErrorf("--name: %w", err)
	}
	if _, err := wire.ParsePath(p.conn.path() + "/" + p.name); err != nil {
		return p.flags.UsageErrorf("--name behind the URL's path: %w", err)
	}
	return nil
}

// check finds figures out of range. But for the stamp the limits of made-up
// frames hold for all.
func (p *publish) check() error {
	cfg := p.made(nil)
	if p.raw {
		cfg.FrameSize = max(cfg.FrameSize, synthetic.StampSize)
	}
	if !p.synthetic {
		cfg.GroupSize = max(cfg.GroupSize, 1)
	}
	return cfg.Check()
}

// made is the configuration of made-up frames.
func (p *publish) made(m *meter) synthetic.Config {
	cfg := synthetic.Config{Track: p.track, Rate: p.rate, FrameSize: p.frameSize, GroupSize: p.groupSize}
	if m != nil {
		cfg.Wrote = m.frame
	}
	return cfg
}

func (p *publish) Run(ctx context.Context, std cli.Streams) error {
	l, err := p.conn.link(ctx, lite.RolePublisher, p.once, std.Err)
	if err != nil {
		return err
	}
	in, err := p.open(std.In)
	if err != nil {
		return err
	}
	defer in.Close()
	out := json.NewEncoder(std.Out)
	if p.json {
		l.connected = func(c *client.Client) { _ = out.Encode(sessionEvent{"connected", c.Transport, c.Protocol()}) }
	}
	m := &meter{}
	err = m.watched(ctx, l.con, true, func() error {
		return l.during(ctx, func(ctx context.Context) error { return p.write(ctx, l, m, in) })
	})
	if p.json {
		_ = out.Encode(finishedEvent{"finished", m.total()})
	}
	return err
}

// sessionEvent and finishedEvent are what --json prints.
type (
	sessionEvent struct {
		Event     string `json:"event"`
		Transport string `json:"transport"`
		Protocol  string `json:"protocol"`
	}
	finishedEvent struct {
		Event string `json:"event"`
		tally
	}
)

func (p *publish) open(stdin io.Reader) (io.ReadCloser, error) {
	if f, ok := stdin.(*os.File); ok && p.media && p.file == "" { // "< in.mp4" can seek, and has to be paced
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			return f, nil
		}
	}
	if p.file == "" || p.synthetic {
		return io.NopCloser(stdin), nil
	}
	f, err := os.Open(p.file)
	if err != nil {
		return nil, err
	}
	if err := p.look(f); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// look refuses a file that has no lines before anybody hears of the broadcast. Pipes are
// not read yet.
func (p *publish) look(f *os.File) error {
	if info, err := f.Stat(); err != nil || p.raw || p.media || !info.Mode().IsRegular() {
		return err
	}
	head := make([]byte, headSize)
	n, err := f.ReadAt(head, 0)
	if err != nil && err != io.EOF {
		return err
	}
	return refuseBinary(p.file, head[:n])
}

// write announces the broadcast and fills its track.
func (p *publish) write(ctx context.Context, l *link, m *meter, in io.Reader) error {
	c, err := l.firstSession(ctx)
	if err != nil {
		return err
	}
	if c.Version() == 0 && len(p.name) > moqt.MaxFullName {
		return fmt.Errorf("%s has no names of more than %d bytes", c.Protocol(), moqt.MaxFullName)
	}
	if err := p.checkGrant(ctx, l, c); err != nil {
		return err
	}
	origin := l.cfg.Origin
	b := moq.NewBroadcast(origin.Cache(), nil)
	if p.media {
		var announced *moq.Announcement
		err := p.play(ctx, b, func() { announced = origin.PublishAt(p.name, b, p.cost) }, m, l.cfg.Log, in)
		if announced != nil {
			time.AfterFunc(media.WithdrawDelay, announced.Withdraw)
		}
		return err
	}
	announce := func() { origin.PublishAt(p.name, b, p.cost) } // only once the track exists, or a waiting viewer is refused
	if p.synthetic {
		return p.makeUp(ctx, b, announce, m)
	}
	track, err := b.Create(p.track, moq.TrackInfo{Priority: 128, MaxAge: 5 * time.Second, Timescale: 1_000_000})
	if err != nil {
		return err
	}
	defer track.Finish()
	announce()
	if p.onDemand {
		if err := track.Wanted(ctx); err != nil {
			return err
		}
	}
	return p.copy(ctx, track, m, in)
}

// makeUp publishes made-up frames until ctx ends.
func (p *publish) makeUp(ctx context.Context, b *moq.Broadcast, ready func(), m *meter) error {
	cfg := p.made(m)
	cfg.Ready = ready
	if err := synthetic.Publish(ctx, b, cfg); err != nil {
		return err
	}
	return context.Cause(ctx)
}

// copy publishes the input. A read cannot be interrupted: when ctx ends first,
// the goroutine that reads is left to the end of the process.
func (p *publish) copy(ctx context.Context, track *moq.TrackWriter, m *meter, in io.Reader) error {
	w := &grouper{track: track, size: max(p.groupSize, 1), began: time.Now(), wrote: m.frame}
	done := make(chan error, 1)
	go func() { done <- p.input(ctx, in, w.write) }()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if end := w.end(); err == nil {
		err = end
	}
	return err
}
