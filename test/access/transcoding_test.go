//go:build e2e

package access

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

func TestTranscodingIsMeteredAndLimited(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 0)
	a := w.addAccount()
	first, second := w.create(a, "show", true, true), w.create(a, "showcase", true, false)
	w.check()

	viewer, name := a.tokens[0].jwt, "show"+renditions
	var track string
	testproc.Eventually(t, "a rendition", func() error {
		catalog, err := request("GET", w.relay+"/fetch/"+a.scope+"/"+name+"/catalog.json?jwt="+viewer, "", "")
		if track = regexp.MustCompile(`32p\.\w+`).FindString(catalog); track == "" {
			return fmt.Errorf("%s: %w", catalog, err)
		}
		return nil
	})
	w.start("moqmesh subscribe %s/%s --name %s --track %s --jwt %s", w.relay, a.scope, name, track, viewer)
	testproc.Eventually(t, "the time is billed to the stream", func() error {
		table, err := request("GET", w.api+"/v1/usage?by=stream&format=csv", a.key, "")
		w.must(err)
		if rows := regexp.MustCompile(`.*,transcode,.*`).FindAllString(table, -1); len(rows) != 1 || !strings.Contains(rows[0], first.id) {
			return fmt.Errorf("usage:\n%s", table)
		}
		return nil
	})
	if list := get(w.archive+"/recordings", w.member); !strings.Contains(list, "show") || strings.Contains(list, renditions) {
		t.Errorf("recordings: %s", list)
	}

	w.run("moqmesh", "account", "change", a.scope, "--max-transcoded-streams", "1", "--api", w.api, "--key-file", state.OperatorKey)
	second.transcode = false
	w.check()
	for _, c := range [][4]string{
		{"PATCH", "/" + second.id, `{"transcode":true}`, "409 .*limit of 1 transcoded streams"},
		{"POST", "", `{"namespace":"third","transcode":true}`, "409 .*limit of 1 transcoded streams"},
		{"POST", "", `{"namespace":"` + name + `"}`, "400 .*reserved for transcoders"},
	} {
		if _, err := request(c[0], w.api+"/v1/streams"+c[1], a.key, c[2]); !regexp.MustCompile(c[3]).MatchString(fmt.Sprint(err)) {
			t.Errorf("%s: %v, want %s", c[2], err, c[3])
		}
	}

	// The one place passes to a stream that comes first in the file.
	w.must(os.WriteFile(w.fleet.Folder.Path("accounts.toml"), []byte(`[[accounts]]
		name = "Example"
		max_transcoded_streams = 1
		streams = [{namespace = "showcase", public = true, rewind = true, transcode = true}, {namespace = "show", public = true, rewind = true, record = true, transcode = false}]`), 0o600))
	w.run("moqmesh", "apply", "accounts.toml", "--api", w.api, "--key-file", state.OperatorKey)
	first.transcode, second.transcode = false, true
	w.check()
}
