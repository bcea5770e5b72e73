package mediabench

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestParsePlaylist(t *testing.T) {
	got := parsePlaylist(`#EXTM3U
#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES,PART-HOLD-BACK=0.5,CAN-SKIP-UNTIL=12
#EXT-X-PART-INF:PART-TARGET=0.2
#EXT-X-MEDIA-SEQUENCE:7
#EXT-X-GAP
#EXTINF:2,
gap.mp4
#EXT-X-PART:DURATION=0.2,URI="a.mp4?session=1",INDEPENDENT=YES
#EXTINF:2,
8.mp4
#EXT-X-PART:DURATION=0.2,URI="b.mp4"
`)
	if want := (playlist{[]string{"a.mp4?session=1", "b.mp4"}, 9, 1, 1, 0.2, 0.5}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestTableShowsMedians(t *testing.T) {
	var results []Result
	for _, cpu := range []time.Duration{9, 1, 2} {
		results = append(results, Result{Server: "a", CPU: cpu * time.Millisecond}, Result{Server: "b", CPU: 2 * cpu * time.Millisecond})
	}
	if line := strings.Split(HLSTable(HLSConfig{}, results), "\n")[1]; strings.Join(strings.Fields(line), " ") != "CPU for a viewer, ms a second 2.00 4.00" {
		t.Errorf("got %q", line)
	}
}
