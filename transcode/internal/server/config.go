package server

import (
	"cmp"
	"context"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/service/memberconf"
	"github.com/moqmesh/moqmesh/internal/service/relaylink"
	"github.com/moqmesh/moqmesh/token"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
	"github.com/moqmesh/moqmesh/transcode/internal/ladder"
)

// Config configures a transcoder.
type Config struct {
	Broadcasts []string      `key:"broadcasts" flag:"transcode" help:"patterns of the broadcasts to transcode, such as \"live/**\", besides the streams of the control API that ask for it"`
	Ladder     []string      `key:"ladder" help:"sizes and bitrates of the renditions; a broadcast gets those below its own"`
	Cost       uint64        `key:"cost" help:"price at which the worker stands by; relays choose the cheapest that has room"`
	Linger     time.Duration `key:"linger" help:"how long a rendition is still encoded after its last viewer has left"`

	InternalListen config.HostPort `key:"internal.listen" help:"TCP address for /metrics, /health and /ready in plain HTTP; keep it on loopback"`

	FFmpeg     FFmpeg              `key:"ffmpeg"`
	Limits     Limits              `key:"limits"`
	Thumbnails Thumbnails          `key:"thumbnails"`
	Connect    relaylink.Config    `key:"connect"`
	API        memberconf.API      `key:"api"`
	Member     memberconf.Config   `key:"member"`
	SessionLog httpgate.SessionLog `key:"session_log"`
	Logging    logging.Config      `key:"log"`
}

// FFmpeg says how video is encoded.
type FFmpeg struct {
	Path    string `key:"path" flag:"ffmpeg" help:"the program: a path, or a name to find in PATH"`
	Encoder string `key:"encoder" help:"its H.264 encoder, such as h264_nvenc or libopenh264"`
	Options string `key:"options" help:"further options for the encoder, separated by spaces, such as \"-preset faster\""`
	Filter  string `key:"filter" help:"filters between the scaler and the encoder, such as \"format=nv12,hwupload\""`

	Sandbox SandboxMode `key:"sandbox" help:"isolation of ffmpeg from files, the network and other processes: as much as works, all or no start, or none"`
	Allow   []string    `key:"allow" help:"further files and folders that ffmpeg may read in its sandbox, and devices that it may use"`
}

// Limits bound what broadcasts can make the worker use.
type Limits struct {
	Megapixels  int          `key:"megapixels" help:"millions of pixels a second that all ffmpeg processes together decode and encode, which accounts share; 0 = 150 for each core, or for each of limits.broadcasts if that is more"`
	Broadcasts  int          `key:"broadcasts" help:"broadcasts that the worker encodes at once, which accounts share; 0 = as many as fit into limits.megapixels"`
	Memory      config.Bytes `key:"ffmpeg_memory" help:"memory of each ffmpeg, on Linux; 0 = no limit"`
	TotalMemory config.Bytes `key:"ffmpeg_total_memory" help:"memory of all ffmpeg processes together, which accounts share; 0 = two thirds of the worker's memory"`
}

const (
	// megapixelsPerCore lies between what a core of our slowest and of our fastest machine does in a second: 90 and 200.
	megapixelsPerCore = 150
	maxMegapixels     = 1_000_000
)

// pixelRate returns the pixels a second for all ffmpeg processes. A worker that is set to more broadcasts than it has cores, as
// with a hardware encoder, counts as having that many.
func (l Limits) pixelRate() int64 {
	cores := min(max(runtime.GOMAXPROCS(0), l.Broadcasts), maxMegapixels)
	return 1e6 * int64(cmp.Or(l.Megapixels, megapixelsPerCore*cores))
}

// encoderMemory returns the bytes for all ffmpeg processes, given those for the whole transcoder.
func (l Limits) encoderMemory(budget int64) int64 {
	return cmp.Or(int64(l.TotalMemory), max(budget-OwnMemory(budget), 0))
}

// OwnMemory returns the part of a transcoder's memory that it keeps for itself and its cache.
func OwnMemory(budget int64) int64 { return max(budget/3, 32<<20) }

const (
	// standbyCost is above the cost of any route, so relays that cannot compare publishers' prices also prefer a worker at work.
	standbyCost = 10_000_000
	maxCost     = 100_000_000
)

// Default is the configuration when no source says anything.
func Default() Config {
	return Config{
		Ladder: ladder.Default, Cost: standbyCost, Linger: 10 * time.Second,
		FFmpeg:     FFmpeg{Path: "ffmpeg", Encoder: ffmpeg.DefaultEncoder, Sandbox: sandboxRequire},
		Limits:     Limits{Memory: 1 << 30},
		Thumbnails: defaultThumbnails,
		SessionLog: httpgate.DefaultSessionLog, Logging: logging.Default,
	}
}

// Schema describes the settings of moqmesh-transcode.
func Schema(version string) *config.Schema[Config] {
	return config.New(Default(), config.Options{
		Program: "moqmesh-transcode", Version: version, Prefix: "MOQMESH_TRANSCODE_",
		Summary: "moqmesh-transcode makes smaller renditions of live broadcasts, and AAC from Opus, while viewers want them.",
	})
}

// Validate reports everything that is wrong with c. It reads no files.
func (c Config) Validate() config.Problems {
	found := slices.Concat(c.Connect.Validate(), c.SessionLog.Validate(), c.Member.Validate(c.API), c.Thumbnails.validate())
	found.AddIf(!c.Member.Enabled() && c.API != memberconf.API{}, "member.id", "missing: api.url and api.key_file belong to it")
	found.AddIf(!c.Member.Enabled() && len(c.Broadcasts) == 0, "broadcasts", `missing: want patterns such as "live/**", or member.id`)
	_, err := token.ParsePatterns(c.Broadcasts)
	found.Add("broadcasts", err)
	_, err = ladder.Parse(c.Ladder)
	found.Add("ladder", err)
	found.AddIf(c.Cost < 1 || c.Cost > maxCost, "cost", "want 1 to %d", maxCost)
	found.AddIf(c.Linger < time.Second || c.Linger > time.Hour, "linger", "want 1s to 1h")
	for _, path := range c.FFmpeg.Allow {
		found.AddIf(!filepath.IsAbs(path), "ffmpeg.allow", "found %q, want an absolute path", path)
	}
	found.AddIf(c.Limits.Megapixels < 0 || c.Limits.Megapixels > maxMegapixels, "limits.megapixels", "want 1 to %d, or 0", maxMegapixels)
	found.AddIf(c.Limits.Broadcasts < 0, "limits.broadcasts", "want at least 1, or 0")
	found.AddIf(c.Limits.Memory != 0 && c.Limits.Memory < 128<<20, "limits.ffmpeg_memory", "want at least 128MiB, or 0")
	found.AddIf(c.Limits.TotalMemory != 0 && c.Limits.TotalMemory < 32<<20, "limits.ffmpeg_total_memory", "want at least 32MiB, or 0")
	return found
}

// CheckFiles reads the files that a valid configuration names and tries its encoder. It reports what cannot be used.
func (c Config) CheckFiles(ctx context.Context) config.Problems {
	if len(c.Validate()) > 0 {
		return nil // the same mistakes would be reported again
	}
	program, found := c.tryFFmpeg(ctx)
	if len(found) == 0 {
		found = program.warnings()
	}
	return slices.Concat(c.Connect.CheckFiles(), c.API.CheckFiles(), c.SessionLog.CheckFiles(), found)
}
