package controlcmd

import (
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

const applied = `# ours
[[accounts]]
name = "Example TV"
max_viewers = 50
max_month_bytes = "5TB"
over_limit = "Cut-off"

[[accounts.streams]]
namespace = "demo/cam"
seats = 10
public = true
protected = true
region = "east"
keys = ["camera 1", "../x"]

[[accounts.streams]]
namespace = "demo/other"

[[accounts]]
name = "Second"
suspended = true
`

// TestApply: a file is applied once, whatever saved it; then there is nothing left to do. Deleting takes --prune.
func TestApply(t *testing.T) {
	api, key := startControl(t)
	c, dir := controlTool{t, api, key}, t.TempDir()
	file := filepath.Join(dir, "accounts.toml")
	save := func(content string) {
		t.Helper()
		if err := os.WriteFile(file, []byte("\ufeff"+strings.ReplaceAll(content, "\n", "\r\n")), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	apply := func(flags string, want ...string) string {
		t.Helper()
		out := c.do("apply|" + file + flags)
		for _, w := range want {
			if !strings.Contains(out, w) {
				t.Errorf("apply %s lacks %q:\n%s", flags, w, out)
			}
		}
		return out
	}
	save(applied)
	apply("|--dry-run", `+ account "Example TV"`, `+ stream "demo/cam" of "Example TV": seats - -> 10, public false -> true, protected false -> true, region none -> east`, "8 changes, none made")
	if out := c.do("account"); strings.Contains(out, "tn_") {
		t.Errorf("a dry run made\n%s", out)
	}
	keys := filepath.Join(dir, "keys")
	if out := apply("|--keys-dir|"+keys, "8 changes made"); strings.Contains(out, "ak_") || strings.Contains(out, "sk_") {
		t.Errorf("a key that goes to a file is printed:\n%s", out)
	}
	for name, prefix := range map[string]string{
		"Example%20TV.key": "ak_", "Second.key": "ak_", "Example%20TV.demo%2Fcam.camera%201.key": "sk_", "Example%20TV.demo%2Fcam.%2E%2E%2Fx.key": "sk_",
	} {
		b, err := os.ReadFile(filepath.Join(keys, name))
		if err != nil || !strings.HasPrefix(string(b), prefix) {
			t.Errorf("%s: %d bytes, %v", name, len(b), err)
		}
	}
	c.do("account|suspend|Example TV") // of which the file says nothing
	apply("", "Nothing to change.")
	c.do("account|resume|Example TV")

	json := filepath.Join(dir, "accounts.json")
	if err := os.WriteFile(json, []byte(`{"accounts":[{"name":"Example TV","max_viewers":60,"max_month_bytes":5000000000000,"over_limit":"cut_off",
		"streams":[{"namespace":"demo/cam","seats":10,"public":true,"protected":true,"keys":["camera 2"]}]}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	file = json
	out := apply("", `~ account "Example TV": max_viewers 50 -> 60`, `+ key "camera 2"`, "2 changes made", `stream "demo/other" of "Example TV" is not in the file`, `account "Second"`)
	if strings.Count(out, "    sk_") != 1 {
		t.Errorf("the new key is not printed once:\n%s", out)
	}
	apply("|--prune", `- stream "demo/other"`, `- key "camera 1"`, `- account "Second"`, "region east -> none", "5 changes made")
	if out := apply("|--prune", "Nothing to change."); strings.Contains(out, "--prune") {
		t.Errorf("left over:\n%s", out)
	}
}

func TestApplyKeepsOmittedFields(t *testing.T) {
	api, key := startControl(t)
	c, file := controlTool{t, api, key}, filepath.Join(t.TempDir(), "accounts.toml")
	apply := func(flags, account, stream string) string {
		t.Helper()
		if err := os.WriteFile(file, []byte("accounts = [{name = 'A', "+account+"streams = [{"+stream+"namespace = 'cam'}]}]"), 0o600); err != nil {
			t.Fatal(err)
		}
		return c.do("apply|" + file + flags)
	}
	apply("", "max_month_bytes = 9, max_recording_age_s = 60.0, one_viewer_per_seat = true, over_limit = 'cut_off', ",
		"seats = 3, record = true, rewind = true, transcode = true, region = 'east', ")
	if got, want := apply("", "max_viewers = 5, ", ""), "~ account \"A\": max_viewers - -> 5\n1 change made.\n"; got != want {
		t.Errorf("adding a field: %q, want %q", got, want)
	}
	if got := apply("", "", "rewind = false, "); !strings.Contains(got, ": rewind true -> false\n1 change made") {
		t.Errorf("switching a field off: %s", got)
	}
	got := apply("|--prune", "", "")
	for _, want := range []string{"max_month_bytes 9 -> -", "max_recording_age_s 60 -> -", "one_viewer_per_seat true -> false", "cut_off -> refuse", "seats 3 -> -",
		"record true -> false", "transcode true -> false", "region east -> none"} {
		if !strings.Contains(got, want) {
			t.Errorf("--prune lacks %q:\n%s", want, got)
		}
	}
}

func TestPruneAsksAboutRecordings(t *testing.T) {
	api, key := startControl(t)
	c, file := controlTool{t, api, key}, filepath.Join(t.TempDir(), "accounts.json")
	scope := regexp.MustCompile(`tn_\w+`).FindString(c.do("account|create|Old"))
	base, _ := url.Parse(api)
	archive, now := controlapi.Client{Base: base, Key: "meter-0123456789abcdef"}, time.Now()
	run := apitypes.RunSummary{ID: "rc_a", Broadcast: scope + "/cam", Last: now, Bytes: 1}
	report := apitypes.ArchiveReport{Epoch: "x", Now: now, Runs: []apitypes.ReportedRun{{RunSummary: run, Started: now}}}
	if err := archive.PostJSON(t.Context(), "/v1/archives/one/report", report, new(apitypes.ArchiveOrders), time.Minute); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(`{"accounts":[{"name":"New"}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if status, _, stderr := c.run("apply|--prune|" + file); status == 0 || !strings.Contains(stderr, "--recordings keep") || strings.Contains(c.do("account|list"), "New") {
		t.Errorf("without a choice: %d, %s", status, stderr)
	}
	c.do("apply|--prune|--recordings|keep|" + file)
	if list := c.do("recording|list|--account|" + scope); !strings.Contains(list, "rc_a") || strings.Contains(list, "deleting") {
		t.Errorf("the recording is not kept:\n%s", list)
	}
}

// TestApplyAtTheLimit: a stream can take the place of another in an account that may have no more.
func TestApplyAtTheLimit(t *testing.T) {
	api, key := startControl(t)
	c, file := controlTool{t, api, key}, filepath.Join(t.TempDir(), "accounts.json")
	for _, name := range []string{"old", "new"} {
		if err := os.WriteFile(file, []byte(`{"accounts":[{"name":"A","max_streams":1,"streams":[{"namespace":"`+name+`"}]}]}`), 0o600); err != nil {
			t.Fatal(err)
		}
		c.do("apply|--prune|" + file)
	}
}

// TestApplyPermitsOnlyWantedTranscoding: the API forbids new accounts to transcode, and a file lifts that only by asking for it.
func TestApplyPermitsOnlyWantedTranscoding(t *testing.T) {
	api, key := startControl(t)
	c, file := controlTool{t, api, key}, filepath.Join(t.TempDir(), "accounts.json")
	if err := os.WriteFile(file, []byte(`{"accounts":[{"name":"A"},{"name":"B","streams":[{"namespace":"cam","transcode":true}]}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	c.do("apply|" + file)
	if again := c.do("apply|" + file); strings.Contains(again, "account \"") {
		t.Errorf("the second run: %s", again)
	}
	if _, _, said := c.run("stream|create|cam|--account|A|--transcode"); !strings.Contains(said, "may not transcode") {
		t.Errorf("an account that the file gave no permission: %s", said)
	}
}

// TestApplyRefusals: a mistake is named with its place, and nothing is changed.
func TestApplyRefusals(t *testing.T) {
	for _, tc := range []struct{ name, content, want string }{
		{"a.toml", "[[accounts]]\nname = \"A\"\nmax_viewer = 1", `a.toml:3:1: unknown key "max_viewer"; did you mean max_viewers?`},
		{"a.toml", "[[accounts]]\nname = A", "a.toml:2:"},
		{"a.toml", "[[accounts]]\nname = \"A\"\nmax_viewers = \"many\"", "a.toml:3:"},
		{"a.toml", "[[accounts]]\nname = \"A\"\nmax_month_bytes = \"much\"", "512MB"},
		{"a.toml", "[[accounts]]\nname = \"A\"\n[[accounts]]\nname = \" A \"", `account "A": listed twice`},
		{"a.toml", "[[accounts]]\nname = \"A\"\n[[accounts.streams]]\nnamespace = \"x/*\"", "not a path such as demo/cam"},
		{"a.toml", "[[accounts]]\nname = \"A\"\nmax_streams = 0\n[[accounts.streams]]\nnamespace = \"x\"", "more than its max_streams"},
		{"a.toml", "[[accounts]]\nname = \"A\"\n[[accounts.streams]]\nnamespace = \"x\"\nseats = 2000000000", "seats is not 0 to"},
		{"a.toml", "", "no accounts"},
		{"a.json", "{\"accounts\":[{\"name\":\"A\",\n\"seats\":1}]}", `a.json:2:1: "seats" does not belong here`},
		{"a.json", "{\"accounts\":[{\"name\":1}]}", "a.json:1:22: accounts.0.name: found 1, want text in quotes"},
		{"a.json", "{\"accounts\":[{\"name\":\"many\"},\n{\"max_streams\":\"many\"}]}", `a.json:2:16: accounts.1.max_streams: found "many", want a whole number`},
		{"a.json", `{"accounts": {"name": "A"}}`, "a.json:1:14: accounts: found an object, want a list"},
		{"a.json", `[]`, "a.json:1:1: the file: found a list, want an object"},
		{"a.json", "{\"accounts\":[],}", "nothing follows the comma"},
	} {
		at := filepath.Join(t.TempDir(), tc.name)
		if err := os.WriteFile(at, []byte(tc.content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := readWanted(at, nil); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %q", tc.content, err, tc.want)
		}
	}
}

func TestApplyLiftsALimit(t *testing.T) {
	api, key := startControl(t)
	c, file := controlTool{t, api, key}, filepath.Join(t.TempDir(), "accounts")
	for _, lifted := range []string{
		`{"accounts":[{"name":"A","max_month_bytes":null,"streams":[{"namespace":"cam","seats":null}]}]}`,
		`accounts = [{name = "A", max_month_bytes = "none", streams = [{namespace = "cam", seats = "none"}]}]`,
	} {
		var out string
		for _, content := range []string{`{"accounts":[{"name":"A","max_month_bytes":1000,"streams":[{"namespace":"cam","seats":10}]}]}`, lifted} {
			if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
			out = c.do("apply|" + file)
		}
		if !strings.Contains(out, "max_month_bytes 1000 -> ") || !strings.Contains(out, "seats 10 -> ") || !strings.Contains(c.do("apply|"+file), "Nothing to change") {
			t.Errorf("%s:\n%s", lifted, out)
		}
	}
}
