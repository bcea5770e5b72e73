//go:build e2e

package matrix

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// site is one set of programs, which several broadcasts share.
type site struct {
	fleet        *testfleet.Fleet
	relay        *testrelay.Relay
	archive, hls string           // addresses
	api          *testfleet.Fleet // nil = no output needs it
	programs     []*testproc.Process
}

func startSite(t *testing.T, all []*broadcast, readers ...reader) {
	f := testfleet.New(t, testfleet.Options{NoAPI: true})
	f.StartRelays(t)
	s := &site{fleet: f, relay: f.Origin.ForClients(t), archive: f.Archive.Addr, hls: f.HLS.Addr}
	if slices.ContainsFunc(readers, func(r reader) bool { return r.output == apiClip }) {
		s.startAPI(t, all)
	}
	var pushes []string
	for _, b := range all {
		b.site, b.platform = s, startPlatform(t)
		pushes = append(pushes, b.name+"=rtmp://"+b.platform.addr+"/live/key")
		if b.way.setting != "" {
			s.startIngest(t, b)
		}
	}
	if all[0].transcoded {
		f.Transcoder.Set(testfleet.Settings{"broadcasts": "**", "ladder": fmt.Sprint(step, ":60k"), "limits.broadcasts": len(all)})
		s.start(t, f.Transcoder)
	}
	f.Archive.Set(testfleet.Settings{"record.broadcasts": "**", "push.to": pushes, "folder": t.ArtifactDir()})
	if all[0].stored != "" {
		must(t, os.CopyFS(t.ArtifactDir(), os.DirFS(all[0].stored)))
		f.Archive.Set(testfleet.Settings{"linger": "876000h"})
	}
	s.start(t, f.Archive)
	s.start(t, f.HLS)
}

// startIngest starts one for a single broadcast. On a starved machine, a shared UDP socket would overflow.
func (s *site) startIngest(t *testing.T, b *broadcast) {
	ingest := s.fleet.AddIngest(t, testproc.Unique("ingest"))
	ingest.Set(testfleet.Settings{"rtmp": nil})
	if b.way.setting == "pull" {
		ingest.Set(testfleet.Settings{"pull": b.startCameras(t)})
	} else {
		b.ingest = ingest.Addr
		ingest.Set(testfleet.Settings{b.way.setting: b.ingest})
	}
	s.start(t, ingest)
	b.status = ingest.InternalURL("/encoders")
}

// startCameras starts a camera for each encoder, and returns them as entries of the ingest's setting pull.
func (b *broadcast) startCameras(t *testing.T) (sources []string) {
	for _, k := range b.takes {
		if e := k.encoder(); b.cameras[e] == nil {
			b.cameras[e] = startCamera(t)
			sources = append(sources, b.streamKey(e)+"=rtsp://"+b.cameras[e].addr+"/stream")
		}
	}
	return sources
}

// start starts a service whose log the judge reads.
func (s *site) start(t *testing.T, service *testfleet.Part) {
	s.fleet.Start(t, service)
	s.programs = append(s.programs, service.Process)
}

// log returns what the programs have logged about a broadcast.
func (s *site) log(t *testing.T, name string) string {
	var found strings.Builder
	for _, p := range s.programs {
		text, err := os.ReadFile(p.LogPath)
		must(t, err)
		for line := range strings.Lines(string(text)) {
			if strings.Contains(line, name) {
				found.WriteString(p.Name + ": " + line)
			}
		}
	}
	return found.String()
}

// get returns the status 0 and the reason if there is no answer.
func get(ctx context.Context, url string) (status int, body []byte) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, []byte(err.Error())
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, []byte(err.Error())
	}
	defer func() { _ = res.Body.Close() }()
	if body, err = io.ReadAll(res.Body); err != nil {
		return 0, []byte(err.Error())
	}
	return res.StatusCode, body
}
