package controlcmd

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"
)

// TestAudit: the trail tells who did what, as a table and as JSON lines.
func TestAudit(t *testing.T) {
	api, key := startControl(t)
	c := controlTool{t, api, key}
	c.do("account|create|Example")
	if err := os.WriteFile(key, []byte("ok_0123456789abcdef anna administer\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, deadline := "Example", time.Now().Add(time.Minute); ; name = "Example TV" { // the API reads the file again
		c.do("account|change|" + name + "|--name|Example TV")
		if out := c.do("audit"); strings.Contains(strings.Join(strings.Fields(out), " "), "anna change-account accounts/tn_") {
			break
		} else if time.Now().After(deadline) {
			t.Fatalf("the trail does not name anna:\n%s", out)
		}
		time.Sleep(100 * time.Millisecond)
	}
	all := strings.Split(strings.TrimSpace(c.do("audit|--json|--since|1h")), "\n")
	var last struct {
		ID, Who string
		Details map[string]string
	}
	if err := json.Unmarshal([]byte(all[len(all)-1]), &last); err != nil || last.Who != "anna" || last.Details["name"] != "Example TV" {
		t.Errorf("the last line: %+v, %v", last, err)
	}
	if out := c.do("audit|--json|--after|" + last.ID); out != "" {
		t.Errorf("behind the last: %s", out)
	}
}
