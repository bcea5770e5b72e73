package testmedia

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// Info is what ffprobe found in a file.
type Info struct {
	Form
	Packets map[string]int // by kind of track: video, audio
}

// Form is what has to stay the same whatever is lost.
type Form struct {
	Video, Audio  string // codecs
	Width, height int
	Channels      int
}

// Reaches says whether m has all of want but what the last fragment of a live stream holds.
func (m Info) Reaches(want Info) bool {
	const heldBack = 6 // packets of a track in a fragment
	for track, n := range want.Packets {
		if got := m.Packets[track]; got < n-heldBack || got > n {
			return false
		}
	}
	return true
}

// Probe describes a file and counts what each track holds. A file without a header, as it is
// before the first fragment, is an error.
func Probe(t *testing.T, path string) (Info, error) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), testproc.Tool(t, "ffprobe"), "-v", "error", "-count_packets",
		"-show_entries", "stream=codec_name,codec_type,width,height,channels,nb_read_packets", "-of", "json", path).Output()
	if err != nil {
		return Info{}, fmt.Errorf("ffprobe %s: %w", path, err)
	}
	var probed struct {
		Streams []struct {
			Name     string `json:"codec_name"`
			Type     string `json:"codec_type"`
			Width    int    `json:"width"`
			Height   int    `json:"height"`
			Channels int    `json:"channels"`
			Packets  int    `json:"nb_read_packets,string"`
		} `json:"streams"`
	}
	if err := json.Unmarshal(out, &probed); err != nil {
		return Info{}, fmt.Errorf("ffprobe %s: %w", path, err)
	}
	m := Info{Packets: map[string]int{}}
	for _, s := range probed.Streams {
		m.Packets[s.Type] += s.Packets
		switch s.Type {
		case "video":
			m.Video, m.Width, m.height = s.Name, s.Width, s.Height
		case "audio":
			m.Audio, m.Channels = s.Name, s.Channels
		}
	}
	return m, nil
}

// GroupTimes follows a track. The function that it returns lists the timestamps so far, in seconds, by group.
func GroupTimes(t *testing.T, r *testrelay.Relay, name, track string) func() [][]float64 {
	t.Helper()
	_, path := testproc.ToFile(t, "subscriber", r.Ours(t, "subscribe", "--name", name, "--track", track, "--json", "--once"))
	return func() (groups [][]float64) {
		lines, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		var f struct{ Frame, Timestamp, Timescale float64 }
		for d := json.NewDecoder(bytes.NewReader(lines)); d.Decode(&f) == nil; {
			if f.Frame == 0 || groups == nil {
				groups = append(groups, nil)
			}
			groups[len(groups)-1] = append(groups[len(groups)-1], f.Timestamp/f.Timescale)
		}
		if len(groups) < 3 {
			t.Errorf("%d groups of %s, want more", len(groups), track)
		}
		return groups
	}
}
