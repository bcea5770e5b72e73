package controlcmd

import (
	"regexp"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/cli"
)

func TestWebhooksAndStatus(t *testing.T) {
	api, key := startControl(t)
	c := controlTool{t, api, key}
	c.do("account|create|TV")
	c.do("stream|create|cam|--account|TV")
	made := c.do("webhook|create|https://hooks.test/hidden|--account|TV|--name|shop") // it gets no event
	id := regexp.MustCompile(`wh_\w+`).FindString(made)
	if !strings.Contains(made, "secret   whsec_") {
		t.Errorf("created:\n%s", made)
	}
	for _, tc := range []struct {
		args   string
		status int
		want   string
	}{
		{"webhook|list|--account|TV", cli.ExitOK, id + "  shop  hooks.test  0"},
		{"webhook", cli.ExitUsage, "--account is missing"},
		{"webhook|create|http://10.0.0.1/|--account|TV", cli.ExitFailed, "private"},
		{"webhook|delete|" + id, cli.ExitOK, ""},
		{"webhook|test|" + id, cli.ExitNotFound, "no such thing"},
		{"stream|status|cam", cli.ExitOK, "state    idle\nviewers  0"},
		{"stream|audience|cam|--hours|--json", cli.ExitOK, `"step_s":3600`},
		{"stream|token|cam|--encoder|van", cli.ExitOK, "token"},
	} {
		status, out, stderr := c.run(tc.args)
		if status != tc.status || !strings.Contains(out+stderr, tc.want) {
			t.Errorf("moqmesh %s = %d, want %d with %q\n%s%s", tc.args, status, tc.status, tc.want, out, stderr)
		}
	}
}
