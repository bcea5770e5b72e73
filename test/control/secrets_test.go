//go:build e2e

package control

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

const oneRegion = `{"home":"east","regions":[{"id":"east","name":"East","origin":{"id":"east-origin","url":"https://o.example"},
"edges":[{"id":"east-edge1","url":"https://e1.example"}]}]}`

// TestSecretsStaySecret goes through a life with everything that can go wrong, at the
// level debug, and looks for every secret in all that was written or shown.
func TestSecretsStaySecret(t *testing.T) {
	database := testpostgres.Start(t)
	var alerts atomic.Int32
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if alerts.Add(1)%2 == 1 {
			w.WriteHeader(http.StatusInternalServerError) // what failed is told, without the URL
		}
	}))
	defer hook.Close()
	secrets := map[string]string{
		"meter key": testfleet.MeterKey, "operator key": testfleet.OperatorKey, "password of PostgreSQL": "pg-password",
		"webhook": "webhook-path-0123456789", "alert secret": "whsec_c2VjcmV0LW9mLTI0LWJ5dGVzLW9yLW1vcmU=",
	}
	f := newFleet(t, oneRegion)
	for name, content := range map[string]string{
		"store.url": database.Database(), "hook.url": hook.URL + "/" + secrets["webhook"], "hook.secret": secrets["alert secret"],
	} {
		if err := os.WriteFile(f.Folder.Path(name), []byte(content+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c := spawn(t, f, "FLEET_FILE=fleet.json", "STORE_FILE=store.url", "LOG_LEVEL=debug",
		"OPERATOR_ALERT_URL_FILE=hook.url", "OPERATOR_ALERT_SECRET_FILE=hook.secret")

	var shown strings.Builder // every answer that is not to hold a secret
	look := func(method, path, key, body string) {
		_, answer := c.ask(method, path, key, body)
		shown.WriteString(method + " " + regexp.MustCompile(`\?.*`).ReplaceAllString(path, "") + ": " + answer + "\n")
	}
	_, account, stream := c.stream(`{"namespace":"demo/cam","public":true,"seats":1}`)
	secrets["account key"] = account
	d := c.must("POST", "/v1/play/"+stream+"/admit", "", "")
	jwt := d["token"].(string)
	secrets["viewer's token"] = jwt[strings.LastIndex(jwt, ".")+1:]

	for _, key := range []string{"", testfleet.MeterKey, testfleet.OperatorKey, account, jwt, account + "x"} {
		for _, path := range []string{"/v1/accounts", "/v1/streams", "/v1/tokens/viewer", "/v1/tokens/publisher", "/v1/tokens/refresh?jwt=" + jwt, "/v1/fleet/heartbeat", "/v1/usage", "/v1/measurements", "/v1/play/" + stream + "/reports?jwt=" + jwt, "/none"} {
			look("POST", path, key, `{"unknown":"`+account+`","namespace":"`+testfleet.MeterKey+`"`)
			look("POST", path, key, `{"unknown":"`+account+`","subject":5,"seats":"`+testfleet.OperatorKey+`"}`)
		}
		for _, path := range []string{"/v1/accounts", "/v1/streams", "/v1/tokens", "/v1/usage", "/v1/fleet", "/v1/status", "/status", "/operator", "/v1/openapi.json", "/v1/cluster/connect?node=x&token=" + testfleet.MeterKey} {
			look("GET", path, key, "")
		}
	}
	look("POST", "/v1/fleet/heartbeat", testfleet.MeterKey, `{"node":"east-edge1","seq":1,"relay_ok":true,"admission":{"enabled":true,"saturated":false,"busy":0,"since_s":1}}`)
	look("POST", "/v1/fleet/heartbeat", testfleet.MeterKey, `{"node":"east-edge1","seq":2,"relay_ok":true,"admission":{"enabled":true,"saturated":true,"busy":1,"since_s":1}}`)
	c.eventually("an alert was tried twice", func() bool { return alerts.Load() >= 2 })

	database.Kill()
	look("POST", "/v1/play/"+stream+"/admit", "", "")
	look("POST", "/v1/tokens/refresh", jwt, "")
	if err := os.WriteFile(f.Folder.Path(state.OperatorKey), []byte("short"), 0o600); err != nil {
		t.Fatal(err)
	}
	c.cmd.Process.Signal(syscall.SIGHUP)
	c.eventually("the faulty file is reported", func() bool { return c.log.Count("reload failed") > 0 })
	database.Run()

	res, err := http.Get(c.internal + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	metrics, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	copied := string(testproc.Run(t, "backup", exec.Command(testproc.Program(t, "moqmesh-control"), "backup", "-", "--store-file", f.Folder.Path("store.url"))))
	for _, m := range regexp.MustCompile(`\\"d\\":\\"([^\\]+)`).FindAllStringSubmatch(copied, -1) {
		secrets["signing key"] = m[1]
	}
	if secrets["signing key"] == "" {
		t.Fatalf("no signing key in the backup: %.300s", copied)
	}
	if status := c.end(); status != 0 {
		t.Errorf("exit status %d", status)
	}
	for where, text := range map[string]string{"log": c.log.String(), "answers": shown.String(), "metrics": string(metrics)} {
		if len(text) < 1000 {
			t.Errorf("little to look at in the %s:\n%s", where, text)
		}
		for name, secret := range secrets {
			quoted, _ := json.Marshal(secret)
			if i := strings.Index(text, strings.Trim(string(quoted), `"`)); i >= 0 {
				t.Errorf("the %s shows the %s: …%.400s…", where, name, text[max(0, i-200):])
			}
		}
	}
}
