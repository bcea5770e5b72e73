//go:build e2e

package e2e

import (
	"encoding/base64"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/media/scte35"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testpack"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestPlayerEvents: a page gets each cue and each ID3 tag of an encoder once and in order, while its relay dies, with a
// transcoded rendition, with audio alone, after rewinding, and across a takeover, both live and in the recording.
//
// It is not parallel: it has a browser and many processes.
func TestPlayerEvents(t *testing.T) {
	const secondEncoder = 10_000 // the number of its first cue
	b, edge := testbrowser.Shared(t), testrelay.Plan{Dials: []string{"origin"}, Rewind: true}
	m := testrelay.NewMesh(t, map[string]testrelay.Plan{"origin": {}, "a": edge, "b": edge})
	m["origin"].Insiders = append(m["origin"].Insiders, "127.0.0.1")
	m.Start(t)
	origin := m["origin"].Relay
	testproc.Start(t, "archive", exec.Command(testproc.Program(t, "moqmesh-archive"), "--connect", origin.URL("moqt"),
		"--connect-tls-fingerprint", origin.Fingerprint, "--folder", t.TempDir(), "--record", "**",
		"--retention-min-free", "0"))
	testmedia.StartTranscoder(t, origin, "--ladder", "54p:10k")
	first := publishCues(t, origin, 0)
	p := b.OpenURL(t, "events", testmedia.PublisherPage(t))
	p.Evaluate(t, `import("/moqmesh/moq-player.js").then(() => true)`, nil)
	addPlayer(t, p, map[string]any{
		"src": m["a"].URL("https") + "cam.hang", "also": m["b"].URL("https"),
		"certificate": m["a"].Fingerprint + "," + m["b"].Fingerprint,
	})
	noteEvents(t, p)
	awaitCues(t, p, "at first")

	var relay string
	p.Evaluate(t, player+".stats.relay", &relay)
	for _, name := range []string{"a", "b"} {
		if strings.Contains(relay, m[name].Addr) {
			m[name].Process.Signal(syscall.SIGKILL)
		}
	}
	p.Become(t, fmt.Sprintf(`!["", %q].includes(%s.stats.relay)`, relay, player))
	awaitCues(t, p, "after a failover")

	p.Evaluate(t, player+`.style.width = "64px"`, nil)
	p.Become(t, player+`.videoHeight === 54`)
	awaitCues(t, p, "with a transcoded rendition")
	p.Evaluate(t, player+`.style.width = ""`, nil)

	chooseSetting(t, p, "#quality", "Audio only")
	p.Become(t, player+`.stats.quality === 0`)
	awaitCues(t, p, "with audio alone")
	chooseSetting(t, p, "#quality", "Automatic")
	expect(t, p, `gaps`, "")

	p.Evaluate(t, `window.handover = `+player+`.currentTime`, nil)
	testproc.Terminate(t, first)
	publishCues(t, origin, secondEncoder)
	p.Become(t, fmt.Sprintf(`noted.some(({ value }) => value.frames?.[0].text >= %d)`, secondEncoder))
	expect(t, p, `gaps`, "takeover")
	p.Evaluate(t, `noted.length = 0`, nil)
	awaitCues(t, p, "after a takeover")

	p.Become(t, player+`.seekable.length === 1 && `+player+`.seekable.start(0) < handover - 4`)
	p.Evaluate(t, `noted.length = gaps.length = 0; `+player+`.currentTime = handover - 4`, nil)
	p.Become(t, fmt.Sprintf(`noted.some(({ value }) => value.frames?.[0].text >= %d)`, secondEncoder))
	if cues := awaitCues(t, p, "rewound", secondEncoder); cues[0] >= secondEncoder {
		t.Errorf("the recording has only the second encoder's cues: %v", cues)
	}
	expect(t, p, `gaps`, "")
}

// TestPlayerEventsFromTheAPI: the viewer of a private stream gets the events of the API's call, also with a new token
// and after rewinding. The page uses Media Source Extensions.
func TestPlayerEventsFromTheAPI(t *testing.T) {
	b, f := testbrowser.Shared(t), testfleet.New(t, testfleet.Options{})
	stream := f.StartWithStream(t, controlapi.Fields{"record": true, "rewind": true}).ID
	f.StartServices(t, f.Archive, f.Ingest)
	key := f.Call(t, "POST", "/v1/streams/"+stream+"/keys", f.Account, "")["key"]
	address := fmt.Sprintf("rtmp://%s/live/%s", f.Ingest.Addr, key)
	testproc.Start(t, "encoder", testmedia.Encoder(t, "600", "-f", "flv", address))
	token := func() any {
		return f.Call(t, "POST", "/v1/tokens/viewer", f.Account, `{"stream":"`+stream+`"}`)["token"]
	}
	p := b.OpenURL(t, "events", testmedia.PublisherPage(t))
	p.Evaluate(t, `delete window.VideoDecoder; import("/moqmesh/moq-player.js").then(() => true)`, nil)
	addPlayer(t, p, map[string]any{"api": f.API, "token": token()})
	noteEvents(t, p)
	awaitFrames(t, p)
	p.Become(t, player+`.seekable.length === 1`)
	p.Evaluate(t, `window.before = `+player+`.currentTime`, nil)
	var want []string
	for i := range 4 {
		if i == 2 {
			p.Evaluate(t, fmt.Sprintf(`%s.token = %q`, player, token()), nil)
		}
		body := fmt.Sprintf(`{"type":"bid","value":"<b>%d"}`, i)
		answer := f.Call(t, "POST", "/v1/streams/"+stream+"/events", f.Account, body)
		want = append(want, fmt.Sprintf("%s <b>%d %.0f true", answer["id"], i, answer["time_ms"]))
		p.Become(t, fmt.Sprintf(`noted.length > %d`, i))
	}
	const got = `gaps.concat(noted.map((e) => (
		[e.id, e.value, Math.round(1000 * e.mediaTime), e.shown > e.mediaTime - 0.001].join(" "))))`
	expect(t, p, got, strings.Join(want, ","))

	p.Evaluate(t, `window.after = `+player+`.currentTime`, nil)
	p.Become(t, player+`.seekable.end(0) > after + 2`)
	p.Evaluate(t, `noted.length = 0; `+player+`.currentTime = before`, nil)
	p.Become(t, player+`.state === "replay" && noted.length >= 4`)
	expect(t, p, got, strings.Join(want, ","))
}

// publishCues publishes cam.hang with a cue for every fifth frame, half a second ahead of it, and an ID3 tag at the same
// time. Both are numbered from first on.
func publishCues(t *testing.T, r *testrelay.Relay, first int) *testproc.Process {
	t.Helper()
	const every, lead = 5, 12 * scte35.Clock / 25
	publish, source := r.Ours(t, "publish", "--name", "cam.hang", "--media"), loopClip(t, "-c copy")
	out, in := testproc.Pipe(t)
	t.Cleanup(func() { _ = in.Close() }) // nobody reads it any more
	inserter, frames := testpack.NewInserter(in), 0
	inserter.BeforeFrame = func(pts int64) {
		if frames++; frames%every == 0 {
			number := first + frames/every - 1
			inserter.Cue(testpack.Cue{ID: uint32(number), Out: true, PTS: pts + lead}.Section())
			inserter.Tag(pts+lead, testpack.ID3("number", strconv.Itoa(number)))
		}
	}
	publish.Stdin, source.Stdout = out, inserter
	p := testproc.Start(t, "publisher", publish)
	if err := out.Close(); err != nil {
		t.Fatal(err)
	}
	testproc.Start(t, "ffmpeg", source)
	return p
}

// noteEvents has the page keep the player's events in noted, each with the time on screen, and the reasons of its gaps.
func noteEvents(t *testing.T, p testbrowser.Page) {
	t.Helper()
	p.Evaluate(t, `(() => {
		const player = `+player+`, events = player.timedEvents();
		Object.assign(window, { noted: [], gaps: [] });
		events.addEventListener("event", ({ detail }) => noted.push({ ...detail, shown: player.mediaTime }));
		events.addEventListener("gap", ({ detail }) => gaps.push(detail.reason));
	})()`, nil)
}

// awaitCues waits for more events, and returns the numbers of all cues so far. Those of cues and of tags have to rise by
// one, except at a jump to the first cue of another encoder.
func awaitCues(t *testing.T, p testbrowser.Page, phase string, jump ...int) []int {
	t.Helper()
	const more = 16
	var before int
	p.Evaluate(t, `noted.length`, &before)
	var noted []struct {
		Type             string
		MediaTime, Shown float64
		Value            struct {
			Section string `json:"scte35_payload"`
			Frames  []struct{ Text string }
		}
	}
	p.Wait(t, fmt.Sprintf(`noted.length >= %d && noted`, before+more), &noted)
	numbers, timely := map[string][]int{}, 0
	for i, e := range noted {
		if late := e.Shown - e.MediaTime; i >= before && late > -0.001 && late < 0.3 {
			timely++
		} else if i >= before {
			t.Logf("%s: an event at %.3f s came at %.3f s", phase, e.MediaTime, e.Shown)
		}
		number, err := -1, error(nil)
		if e.Type == "scte35" {
			number, err = cueNumber(e.Value.Section)
		} else if len(e.Value.Frames) == 1 {
			number, err = strconv.Atoi(e.Value.Frames[0].Text)
		}
		all := numbers[e.Type]
		if err != nil || len(all) > 0 && number != all[len(all)-1]+1 && (len(jump) == 0 || number != jump[0]) {
			t.Fatalf("%s: %s %d follows %v: %v", phase, e.Type, number, all, err)
		}
		numbers[e.Type] = append(all, number)
	}
	if len(numbers["scte35"]) == 0 || len(numbers["id3"]) == 0 || timely == 0 {
		t.Fatalf("%s: want both kinds of events, at the time of the media; got %+v", phase, noted)
	}
	t.Logf("%s: %d of %d events came with their frame", phase, timely, len(noted)-before)
	return numbers["scte35"]
}

func cueNumber(payload string) (int, error) {
	section, err := base64.StdEncoding.DecodeString(payload)
	if err != nil {
		return 0, err
	}
	cue, err := scte35.Parse(section)
	return int(cue.ID), err
}
