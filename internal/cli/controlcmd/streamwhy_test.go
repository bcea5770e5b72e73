package controlcmd

import (
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestWhyViewersAndLink(t *testing.T) {
	api, key := startControl(t)
	c := controlTool{t, api, key}
	c.do("account|create|TV")
	c.do("stream|create|open|--account|TV|--public")
	id := regexp.MustCompile(`st_\w+`).FindString(c.do("stream|create|cam|--account|TV|--seats|2"))
	now := time.Now().UnixMilli()
	session := func(subject string, network evidence.Network) evidence.Series {
		return evidence.Series{
			ID: subject, Observer: evidence.Session, Token: tokenid.New(id, "x"), Subject: subject, Transport: "quic", SeesNetwork: true,
			Samples: []evidence.Sample{{From: now - 5000, To: now, Network: network}},
		}
	}
	base, _ := url.Parse(api)
	agent := controlapi.Client{Base: base, Key: "meter-0123456789abcdef"}
	report := evidence.Report{Series: []evidence.Series{
		session("anna", evidence.Network{Packets: 100, LostPackets: 50, WaitedMs: 3000}), session("bob\x1b[2J", evidence.Network{Packets: 100}),
	}}
	if _, err := agent.Send(t.Context(), http.MethodPost, apitypes.EvidencePath+"?node=east-edge1", report); err != nil {
		t.Fatal(err)
	}
	testproc.Eventually(t, "both viewers are listed", func() error {
		var list struct{ Viewers []apitypes.Viewer }
		if err := json.Unmarshal([]byte(c.do("stream|viewers|cam|--json")), &list); err != nil || len(list.Viewers) == 2 {
			return err
		}
		return testproc.ErrNotYet
	})
	for _, tc := range []struct {
		args   string
		status int
		want   string
	}{
		{"why|cam|--since|1h", cli.ExitOK, `viewers  2; with a fault: 1 viewer_connection`},
		{"why|cam|--viewer|anna", cli.ExitOK, `(?s)^verdict  fault \(viewer_connection\)\n.*advice .*relay    east-edge1\nregion   east\n.*\n  - `},
		{"why|cam|--viewer|anna|--json", cli.ExitOK, `"place":"viewer_connection"`},
		{"why|cam|--viewer|nobody", cli.ExitNotFound, `no viewer named "nobody" in this period; "moqmesh stream viewers ` + id + `" lists`},
		{"why|cam|--viewer|nobody|--json", cli.ExitNotFound, `^moqmesh stream why: .*no viewer named`},
		{"why|cam|--viewer||--json", cli.ExitUsage, `--viewer: want`},
		{"why|cam|--since|7d", cli.ExitOK, `viewers  2`},
		{"why|cam|--since|8d", cli.ExitUsage, `--since: want .* up to 7d`},
		{"viewers|cam|--since|8d", cli.ExitUsage, `--since: want .* up to 7d`},
		{"why|cam|--since|0s", cli.ExitUsage, `--since: want`},
		{"why|st_none", cli.ExitNotFound, `no stream has the id "st_none"`},
		{"viewers|st_none", cli.ExitNotFound, `no stream has the id "st_none"`},
		{"link|st_none", cli.ExitNotFound, `no stream has the id "st_none"`},
		{"viewers|cam", cli.ExitOK, `"bob\\x1b\[2J" .* good\n`},
		{"viewers|cam|--faulty", cli.ExitOK, `VERDICT\nanna .* 50.0% .* fault \(viewer_connection\)\n$`},
		{"viewers|cam|--limit|1", cli.ExitOK, `raise --limit`},
		{"link|open", cli.ExitOK, `^` + api + `/watch/st_\w+\nThe stream is public`},
		{"link|cam|--valid|8d", cli.ExitUsage, `at most 7 days`},
		{"link|cam|--valid|7d", cli.ExitOK, `^` + api + `/watch/` + id + `#token=eyJ\S+\nIt works until `},
		{"link|cam|--viewer|anna|--json", cli.ExitOK, `"ends": ?"`},
		{"link|cam", cli.ExitFailed, `all seats`},
	} {
		status, out, stderr := c.run("stream|" + tc.args)
		if status != tc.status || !regexp.MustCompile(tc.want).MatchString(out+stderr) {
			t.Errorf("moqmesh stream %s = %d, want %d with %q\n%s%s", tc.args, status, tc.status, tc.want, out, stderr)
		}
	}
}

func TestStreamAnswerText(t *testing.T) {
	at := time.Date(2027, 1, 5, 20, 0, 0, 0, time.UTC)
	got := streamAnswerText(apitypes.StreamDiagnosis{
		Answer: apitypes.Answer{
			From: at, To: at.Add(time.Hour), Verdict: apitypes.VerdictFault, Place: apitypes.PlaceUplink, Summary: "The uplink lost packets.",
			Advice: "Use a cable.", ImpairedS: 92.3, More: 2,
			Findings: []apitypes.Finding{
				{From: at, Place: apitypes.PlaceUplink, ImpairedS: 90, Summary: "The uplink lost packets.", Evidence: []string{"12 % were lost."}, Advice: "Use a cable."},
				{From: at.Add(time.Minute * 5), Place: apitypes.PlaceEncoder, ImpairedS: 2.3, Summary: "The encoder paused.", Advice: "Lower its preset."},
			},
		},
		Encoder: &evidence.Encoder{
			Protocol: "srt", KeyIntervalS: 12, Warnings: []evidence.EncoderWarning{{Reason: "few key frames", Advice: "send one every 2 s"}},
			Tracks: []evidence.EncoderTrack{{Codec: "avc1.64001f", Width: 1280, Height: 720, FrameRate: 29.97}, {Codec: "opus", SampleRate: 48000, Channels: 2}},
		},
		Viewers: apitypes.ViewerCounts{Total: 9, Faults: map[apitypes.Place]int64{apitypes.PlaceEncoder: 1, apitypes.PlaceUplink: 7}},
	})
	want := strings.TrimPrefix(`
verdict  fault (uplink)
         The uplink lost packets.
advice   Use a cable.
period   2027-01-05T20:00:00Z to 2027-01-05T21:00:00Z, impaired for 1m32s
format   srt, avc1.64001f 1280x720 29.97 fps, opus 48000 Hz 2 ch, a key frame every 12s
warning  few key frames
         send one every 2 s
viewers  9; with a fault: 7 uplink, 1 encoder

2027-01-05T20:00:00Z  fault (uplink) for 1m30s
  The uplink lost packets.
  - 12 % were lost.

2027-01-05T20:05:00Z  fault (encoder) for 2.3s
  The encoder paused.
  advice: Lower its preset.

Not shown: 2 shorter faults.
`, "\n")
	if got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestOneOfEachIsSingular(t *testing.T) {
	got := viewerAnswerText(apitypes.ViewerDiagnosis{
		Answer: apitypes.Answer{Verdict: apitypes.VerdictFault, More: 1},
		Viewer: apitypes.Viewer{Reports: true, RTTMs: 20, Stalls: 1, DroppedFrames: 1, DroppedGroups: 1},
	})
	for _, want := range []string{"1 stall,", "1 frame dropped", "1 group dropped", "Not shown: 1 shorter fault."} {
		if !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}
