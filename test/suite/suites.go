package main

import "strings"

// tier says when a suite runs.
type tier string

const (
	gate   tier = "gate"   // for every change, in .ci/run
	behind tier = "suites" // for a change in its area, and before a release
	long   tier = "long"   // before a release; it takes hours
)

// suite is a named set of tests, with what they need.
type suite struct {
	name, about string
	area        string // what a change touches if it needs this suite; for CONTRIBUTING.md
	tier        tier
	mode        *mode
	// tests has folders with all below them, patterns of files as for path.Match, and single tests as FOLDER:NAME.
	// Of the suites with one mode, the first that names a test runs it.
	tests []string
	// recent narrows the suite to so many packages, those that have changed last; 0 = all.
	recent int
	needs  []string // arguments of .ci/install
	builds []string // targets of the Makefile
}

var list = strings.Fields

var (
	programs = list("programs")
	// unitNeeds is what the slow tests without a build tag use.
	unitNeeds = list("ffmpeg postgres pgbouncer system")
	// concurrent are the folders of the product that start goroutines, apart from those of race-mesh and race-relay.
	concurrent = list("archive bench cmd control hls ingest internal meter transcode")
)

var suites = []suite{
	{
		name: "quick", about: "units and simulations in their short forms", tier: gate,
		mode: cached, tests: list("."),
	},
	{
		name: "lint", about: "new JavaScript, Python and Rust; types on other systems and with unmodified quic-go", tier: gate,
		mode: static, tests: list("test/lint"), needs: list("js linters"),
	},
	{
		name: "stored", about: "the stores, archives, state folders and backups of every release; web/bundle and web/types", tier: gate,
		mode: processes, needs: list("curl postgres js"), builds: programs,
		tests: list(`control:TestReleasedStores control:TestReleasedAnswers control/internal/store:TestReleasedSchemas
			test/compat:TestReleasedArchives test/compat:TestReleasedStateFolders test/compat:TestWebBundles test/compat:TestWebTypes`),
	},
	{
		name: "canaries", about: "real programs at their defaults", tier: gate,
		mode: processes, needs: list("ffmpeg chromium moq-relay"), builds: programs,
		tests: list(`test/smoke test/up:TestUpSurvivesKills test/e2e:TestMeshChain test/e2e:TestPrivateStreamInThePlayer
			interop:TestOurClientAtMoqRelay`),
	},

	{
		name: "simulations", about: "simulated meshes and protocol engines in full",
		tier: behind, area: "`moq`, `cluster`, `internal/route`",
		mode: inFull, tests: list("cluster moq internal/route"), needs: list("system"),
	},
	{
		name: "full", about: "all other units in full, also those with ffmpeg and PostgreSQL",
		tier: behind, area: "any other Go package",
		mode: inFull, tests: list("."), needs: append(list("deploy shells"), unitNeeds...),
	},
	{
		name: "race-mesh", about: "the library and the mesh with the race detector",
		tier: behind, area: "goroutines in `moq`, `cluster`",
		mode: raced, tests: list("cluster moq " + additions), needs: list("cc system"),
	},
	{
		name: "race-relay", about: "the relay with the race detector",
		tier: behind, area: "goroutines in `moq`, `relay`",
		mode: raced, tests: list("relay"), needs: list("cc system"),
	},
	{
		name: "race", about: "all other programs with the race detector",
		tier: behind, area: "goroutines elsewhere",
		mode: raced, tests: concurrent, needs: append(list("cc shells"), unitNeeds...),
	},
	{
		name: "plain", about: "connections with unmodified quic-go, as `go install` builds",
		tier: behind, area: "`moq/transport`, `build/quic`",
		mode: plainQUIC, tests: list("moq/client moq/transport/*.go moq/transport/qmux moq/transport/socket moq/transport/websocket"),
	},
	{
		name: "repeat", about: "the quick tests of the three packages that changed last, 20 times",
		tier: behind, area: "a quick test",
		mode: repeated, tests: list("."), recent: 3,
	},
	{
		name: "cache", about: "that Go's test cache knows every file that a quick test reads",
		tier: behind, area: "a quick test that starts a process",
		mode: processes, tests: list("test/suite/inputs*"), needs: list("strace"),
	},
	{
		name: "up", about: "`moqmesh up`: reloads, upgrades, backups, proxies, a second server",
		tier: behind, area: "`internal/up`",
		mode: processes, tests: list("test/up"), needs: list("ffmpeg chromium postgres s3 nginx system"), builds: programs,
	},
	{
		name: "fleet", about: "meshes, the API with its agents, and the upgrade from the last release",
		tier: behind, area: "`relay`, `control`, `meter`",
		mode: processes, needs: list("ffmpeg chromium postgres s3 system"), builds: programs,
		tests: list("test/fleet test/control test/programs test/e2e/mesh* test/e2e/fleetguide* test/e2e/webhooks*"),
	},
	{
		name: "access", about: "who reaches what, and what they are billed",
		tier: behind, area: "tokens, rights, usage",
		mode: processes, tests: list("test/access test/long/billing"), needs: list("ffmpeg chromium system"), builds: programs,
	},
	{
		name: "faults", about: "a year of a server, noisy neighbours, memory caps, the diagnosis",
		tier: behind, area: "limits, alerts, recovery",
		mode: processes, needs: list("ffmpeg postgres system"), builds: programs,
		tests: list("test/year test/noisy test/diagnosis test/long/stress"),
	},
	{
		name: "media", about: "every way in and out: ingest, archive, HLS, transcoders",
		tier: behind, area: "`ingest`, `archive`, `hls`, `transcode`",
		mode: processes, needs: list("ffmpeg chromium gstreamer system"), builds: programs,
		tests: list(`test/matrix test/e2e/archive* test/e2e/gstreamer* test/e2e/hls* test/e2e/ingest* test/e2e/restream*
			test/e2e/transcode*`),
	},
	{
		name: "player", about: "the player in Chromium and Firefox",
		tier: behind, area: "`web`",
		mode: processes, needs: list("ffmpeg chromium firefox system"), builds: programs,
		tests: list(`test/e2e/player* test/e2e/broadcasters* test/e2e/captions* test/e2e/element* test/e2e/film* test/e2e/firefox*
			test/e2e/mediachrome* test/e2e/rewind*`),
	},
	{
		name: "browsers", about: "the pages, the publisher and the library in browsers; the demo and the manual's examples",
		tier: behind, area: "`web`, `control/web`, `docs`",
		mode: processes, tests: list("test/e2e"), needs: list("ffmpeg chromium firefox system"), builds: programs,
	},
	{
		name: "packages", about: "packages, the image, the Helm chart, the browser package, the names that the manual promises",
		tier: behind, area: "`deploy`, `build`, `web`, settings",
		mode: processes, needs: list("ffmpeg chromium postgres packaging kubernetes deploy system"), builds: list("programs test-release"),
		tests: list("test/release test/kubernetes test/compat"),
	},
	{
		name: "interop", about: "other people's relays, libraries and players",
		tier: behind, area: "protocols, formats, the API",
		mode: processes, tests: list("interop"), needs: list("ffmpeg chromium peers system"), builds: programs,
	},
	{
		name: "timing", about: "assertions on real time, the README's commands, the benchmarks; leave the machine idle",
		tier: behind, area: "failover, congestion control, `bench`",
		mode: timed, tests: list("test/timing"), needs: list("ffmpeg chromium system"), builds: programs,
	},

	{
		name: "long-forms", about: "all tests in their long forms", tier: long,
		mode: longForms, tests: list("."), needs: list("all"), builds: programs,
	},
	{
		name: "long-race", about: "all units in full with the race detector", tier: long,
		mode: longRaced, tests: list("."), needs: append(list("cc deploy shells"), unitNeeds...),
	},
	{
		name: "long-race-api", about: "processes of the API with the race detector", tier: long,
		mode: racedAPI, tests: list("test/control"), needs: list("cc ffmpeg postgres system"), builds: list("race-programs"),
	},
}
