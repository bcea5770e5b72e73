package hlscheck

import (
	"strings"
	"testing"
)

const valid = `#EXTM3U
#EXT-X-VERSION:6
#EXT-X-TARGETDURATION:2
#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES,PART-HOLD-BACK=3.000
#EXT-X-PART-INF:PART-TARGET=1.000
#EXT-X-MEDIA-SEQUENCE:0
#EXT-X-DISCONTINUITY-SEQUENCE:0
#EXT-X-MAP:URI="a.mp4"
#EXT-X-PROGRAM-DATE-TIME:2026-01-01T00:00:00.000Z
#EXT-X-PART:DURATION=0.99,URI="0.0.m4s",INDEPENDENT=YES
#EXT-X-PART:DURATION=0.91,URI="0.1.m4s"
#EXT-X-PART:DURATION=0.1,URI="0.2.m4s"
#EXTINF:2.0,
0.m4s
#EXT-X-PROGRAM-DATE-TIME:2026-01-01T00:00:02.000Z
#EXT-X-PART:DURATION=1.0,URI="1.0.m4s",INDEPENDENT=YES
#EXT-X-PRELOAD-HINT:TYPE=PART,URI="1.1.m4s"
`

// The checker accepts a valid playlist, and finds each of these changes to it.
func TestFaultsAreFound(t *testing.T) {
	before, err := Parse(valid)
	if err != nil || len(before.Check())+len(before.CheckAfter(before)) > 0 {
		t.Fatalf("the valid playlist: %v, %q, %q", err, before.Check(), before.CheckAfter(before))
	}
	for _, c := range [][3]string{
		{"HOLD-BACK=3.000", "HOLD-BACK=2.500", "below three parts"},
		{"DURATION=0.99", "DURATION=1.01", "above the target"},
		{"DURATION=0.91", "DURATION=0.84", "lasts only"},
		{"EXTINF:2.0", "EXTINF:2.5", "segment 0 lasts"},
		{"TARGETDURATION:2", "TARGETDURATION:3", "header has changed"},
		{`URI="0.2.m4s"`, `URI="x.m4s"`, "segment 0 has changed"},
		{"02.000Z", "02.100Z", "has a date"},
		{"MEDIA-SEQUENCE:0", "MEDIA-SEQUENCE:2", "a window of"},
		{"0.m4s\n#EXT-X-PROGRAM", "0.m4s\n#EXT-X-MAP:URI=\"b.mp4\"\n#EXT-X-PROGRAM", "another map"},
		{`#EXT-X-PRELOAD-HINT:TYPE=PART,URI="1.1.m4s"` + "\n", "", "hint"},
		{`#EXT-X-PRELOAD`, `#EXT-X-PART:DURATION=1.0,URI="y.m4s"` + "\n#EXT-X-PRELOAD", "not come true"},
	} {
		p, err := Parse(strings.Replace(valid, c[0], c[1], 1))
		if err != nil {
			t.Fatal(err)
		}
		if found := strings.Join(append(p.Check(), p.CheckAfter(before)...), "; "); !strings.Contains(found, c[2]) {
			t.Errorf("with %q: found %q, want %q", c[1], found, c[2])
		}
	}
}
