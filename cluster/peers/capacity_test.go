package peers

import (
	"strings"
	"testing"
)

func TestCapacityInList(t *testing.T) {
	for in, want := range map[string]uint64{ // 0 = refused
		`2500000`: 2_500_000, `1e9`: 1e9, `"2500000"`: 2_500_000, `"100Mbit"`: 1e8, `"1.5 Gbit/s"`: 15e8, `" 100 MBit/s "`: 1e8,
		`"100mbps"`: 1e8, `"100 Mb/s"`: 1e8, `"800k"`: 8e5, `"0.1T"`: 1e11, `"64000 bit/s"`: 64000,
		`0`: 0, `100`: 0, `-1e9`: 0, `1e99`: 0, `1e999`: 0, `null`: 0, `true`: 0, `""`: 0, `"100 MB/s"`: 0, `"100MBps"`: 0, `"1,5 Gbit"`: 0, `"s3cret"`: 0,
	} {
		list, err := ParseList([]byte(`[{"url": "a", "upstream": true, "capacity": `+in+`}]`), "")
		switch {
		case want == 0:
			if err == nil || !strings.Contains(err.Error(), "capacity: want bit/s") || strings.Contains(err.Error(), "s3cret") {
				t.Errorf("capacity %s: %v", in, err)
			}
		case err != nil || list[0] != Entry{Key: "https://a/", Upstream: true, Capacity: want}:
			t.Errorf("capacity %s: %v, want %d upstream", in, err, want)
		}
	}
}

func TestRedirectKeepsMarkAndCapacity(t *testing.T) {
	to, err := Redirected(Entry{Key: "https://a/", Upstream: true, Capacity: 1e6}, "https://a:1/", SameHost)
	if err != nil || !to.Upstream || to.Capacity != 1e6 {
		t.Errorf("upstream %v, capacity %d, %v", to.Upstream, to.Capacity, err)
	}
}
