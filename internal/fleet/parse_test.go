package fleet

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/test/scripts"
)

// TestParseRefuses: one document each, and the lines that the operator reads.
func TestParseRefuses(t *testing.T) {
	scripts.Run(t, "testdata/parse/*.txt", func(*testing.T) func(string) string {
		return func(document string) string {
			_, err := Parse([]byte(document))
			var all Problems
			if !errors.As(err, &all) {
				return fmt.Sprintf("no problems: %v\n", err)
			}
			var b strings.Builder
			for _, p := range all {
				fmt.Fprintln(&b, p)
			}
			if got := strings.Count(err.Error(), "\n") + 1; got != len(all) {
				t.Errorf("%d problems in %d lines", len(all), got)
			}
			return b.String()
		}
	})
}

// A file means the same however it is saved; in an encoding that cannot be told it is refused.
func TestParseEncodings(t *testing.T) {
	const file = `{"home":"east","regions":[{"id":"east","name":"Zürich","origin":{"id":"o","url":"https://a/"},"edges":[{"id":"e","url":"https://b/"}]}]}`
	for _, doc := range []string{file, "\ufeff" + file + "\r\n"} {
		if f, err := Parse([]byte(doc)); err != nil || f.Regions[0].Name != "Zürich" {
			t.Errorf("Parse(%.12q…) = %v, %v", doc, f, err)
		}
	}
	exported := strings.NewReplacer(`"east","name":"Zürich"`, `" east ","name":null`, `"regions"`, `"per_region":"2.0","heartbeat_s":"3","regions"`).Replace(file)
	if f, err := Parse([]byte(exported)); err != nil || f.Regions[0].ID != "east" || f.Regions[0].Name != "east" || f.PerRegion != 2 || f.Heartbeat != 3*time.Second {
		t.Errorf("Parse of an exported table = %+v, %v", f, err)
	}
	_, err := Parse([]byte(strings.ReplaceAll(strings.ReplaceAll(file, "ü", "\xfc"), ",", ",\n")))
	if want := "fleet: not JSON: byte 0xfc is no UTF-8: save the file as UTF-8, not as ANSI or Latin-1 (line 3, column 10)"; err == nil || err.Error() != want {
		t.Errorf("Parse of Windows-1252 = %v, want %s", err, want)
	}
}

func load(t testing.TB, name string) *File {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	f, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// What a file says and cannot have is a warning, with its place.
func TestParseWarns(t *testing.T) {
	const nodes = `
"regions":[{"id":"a","origin":{"id":"o","url":"https://o.example/"},"edges":[{"id":"e","url":"https://e.example/"%s},
{"id":"f","url":"https://E.example:443"}]}]}`
	for settings, want := range map[string][]string{
		`{"home":"a",`: {`fleet: node f: url is that of node e, and nobody who dials it can tell which one answers (fleet.json:3:17)`},
		`{"home":"a","selection":"Measured",`: {
			`fleet: node f: url is that of node e, and nobody who dials it can tell which one answers (fleet.json:3:17)`,
			`fleet: selection "measured": relays are chosen by region, for no edge has a metro (fleet.json:1:25)`,
		},
	} {
		f, err := Parse(fmt.Appendf(nil, settings+nodes, ""))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(strings.Join(want, "\n"), f.Warnings.In("fleet.json").Error()); diff != "" {
			t.Errorf("warnings of %s (-want +got):\n%s", settings, diff)
		}
	}
	f, err := Parse(fmt.Appendf(nil, `{"home":"a","metros":{"ber":{"lat":1,"lon":2}},`+nodes, `,"metro":"ber"`))
	if err != nil || len(f.Warnings) != 2 || !strings.HasPrefix(f.Warnings[1].Text, "metros: no effect") {
		t.Errorf("%v, %v", f, err)
	}
}

// The example of the documentation.
func TestParse(t *testing.T) {
	want := &File{
		Home: "east", Heartbeat: 2 * time.Second, DownAfter: 6 * time.Second, PerRegion: 2, Selection: Regions,
		Metros: map[string]selection.Place{},
		Regions: []Region{
			{ID: "east", Name: "East", Origin: Node{ID: "east-origin", URL: "https://origin.east.example.com/", Cost: 1},
				Edges: []Node{{ID: "east-edge1", URL: "https://edge1.east.example.com/", Cost: 1}}},
			{ID: "west", Name: "West", Origin: Node{ID: "west-origin", URL: "https://origin.west.example.com/", Cost: 1},
				Edges: []Node{{ID: "west-edge1", URL: "https://edge1.west.example.com/", Cost: 1}}},
		},
	}
	if diff := cmp.Diff(want, load(t, "two.json"), cmpopts.IgnoreUnexported(File{})); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestParseFull(t *testing.T) {
	f := load(t, "full.json")
	if f.Selection != Measured || f.PerRegion != 3 || f.Heartbeat != 500*time.Millisecond || f.DownAfter != 1500*time.Millisecond {
		t.Errorf("settings: %+v", f)
	}
	want := Node{ID: "b-edge2", URL: "https://[2001:db8::1]:8443/moq/", Metro: "ber", ASN: 64500, Cost: 0}
	if diff := cmp.Diff(want, f.Regions[1].Edges[1]); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	if f.Regions[1].Name != "b" || f.Metros["ber"] != (selection.Place{Lat: 52.5, Lon: 13.4}) {
		t.Errorf("region %+v, metros %v", f.Regions[1], f.Metros)
	}
	if f.LinkCost("a", "b") != 10 || f.LinkCost("b", "a") != 10 || f.LinkCost("a", "a") != 0 {
		t.Error("prices of links")
	}
}

// A beat that is slower than usual waits longer without being told.
func TestParseDefaultOfDownAfter(t *testing.T) {
	text, err := os.ReadFile("testdata/two.json")
	if err != nil {
		t.Fatal(err)
	}
	f, err := Parse([]byte(strings.Replace(string(text), `"heartbeat_s": 2, "down_after_s": 6`, `"heartbeat_s": 10`, 1)))
	if err != nil || f.DownAfter != 30*time.Second {
		t.Errorf("Parse = %+v, %v, want 30s", f, err)
	}
}

func TestParseBounds(t *testing.T) {
	if _, err := Parse([]byte(strings.Repeat(" ", MaxFile+1))); err == nil || err.Error() != "fleet: file over 1 MiB (line 1, column 1)" {
		t.Errorf("Parse = %v", err)
	}
	_, err := Parse([]byte(`{"regions":[` + strings.Repeat("1,", 500) + `1]}`))
	if all := err.(Problems); len(all) != MaxProblems+1 || !strings.Contains(err.Error(), "fleet: 402 more problems from here on (") {
		t.Errorf("%d problems, the last %v", len(all), all[len(all)-1])
	}
}

// A URL that no relay would dial is of no use in a list of peers.
func TestParseLongURL(t *testing.T) {
	text, err := os.ReadFile("testdata/two.json")
	if err != nil {
		t.Fatal(err)
	}
	long := strings.Replace(string(text), "https://origin.west.example.com/", "https://origin.west.example.com/"+strings.Repeat("x", 2048), 1)
	if _, err := Parse([]byte(long)); err == nil || err.Error() != "fleet: node west-origin: URL longer than 2048 bytes (line 7, column 47)" {
		t.Errorf("Parse = %.200v", err)
	}
}

func FuzzParse(f *testing.F) {
	for _, name := range []string{"two.json", "full.json"} {
		text, err := os.ReadFile("testdata/" + name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		file, err := Parse(text)
		if err != nil {
			for line := range strings.SplitSeq(err.Error(), "\n") {
				if !strings.HasPrefix(line, "fleet: ") {
					t.Errorf("line %q", line)
				}
			}
			return
		}
		s := NewState(begin, file) // finds the home region
		if peers, ok := s.Peers(file.Regions[0].Edges[0].URL); !ok || len(s.Offer(begin).Relays) == 0 {
			t.Errorf("accepted %s: peers %v", text, peers)
		}
	})
}
