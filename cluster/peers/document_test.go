package peers

import (
	"fmt"
	"strings"
	"testing"
)

func TestParseDocument(t *testing.T) {
	for in, want := range map[string]string{
		`["a"]`:                       "{[https://a/] [] []}",
		`{"version": 2, "peers": []}`: "{[] [] []}",
		`{"version": 2, "peers": ["a"], "protected": ["x/cam"], "later": 1}`:                  "{[https://a/] [x/cam] []}",
		`{"version": 2, "peers": [], "inbound": [{"id": 7, "capacity": 50000}]}`:              "[{7 50000}]",
		`{"version": 2, "peers": [], "inbound": [{"id": -1}]}`:                                "inbound: want an array",
		`{"version": 2, "peers": [], "inbound": [` + strings.Repeat(`{},`, MaxPeers) + `{}]}`: "1025 peers, more than 1024",
		`{"peers": ["a"]}`:                              "not a JSON array of peers",
		`{"version": 3, "peers": ["a"]}`:                "not a JSON array of peers",
		`{"version": 2}`:                                "peers: not a JSON array of peers",
		`{"version": 2, "peers": [3]}`:                  "invalid peer at index 0",
		`{"version": 2, "peers": [], "protected": "x"}`: "protected: want an array of paths",
		`{"version": 2, "peers": [], "protected": [` + strings.Repeat(`"x",`, MaxProtected) + `"x"]}`: "4097 paths, more than 4096",
	} {
		d, err := ParseDocument([]byte(in), "")
		got := fmt.Sprint(d)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%.80s: %s, want %s", in, got, want)
		}
	}
}
