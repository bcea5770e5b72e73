//go:build e2e && linux

package kubernetes

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

var chart = testtool.Root("deploy", "helm", "moqmesh")

// relayValues are those of relays alone, with an ingest, an archive and an HLS server.
func relayValues(kind string) object {
	return object{
		"image":          object{"repository": "registry.example/moqmesh", "tag": "1"},
		"tls":            object{"publicSecret": "public", "internalSecret": "internal"},
		"preStopSeconds": 1,
		"relay": object{
			"kind": kind, "drainSeconds": 100, "secrets": []string{"tokens"},
			"service": object{"annotations": object{"example.com/host": "$(POD_NAME).relays.test"}},
			"config": object{
				"limits": object{"sessions": 2000000},
				"listen": object{"tls": object{"scopes": object{"encoder.test": []string{"live/**"}}}},
			},
		},
		"ingest": object{
			"enabled": true, "replicas": 1, "envFromSecrets": []string{"ingest"}, "cameraSecret": "cameras",
		},
		"archive": object{"enabled": true, "config": object{
			"record": object{"broadcasts": []string{"live/obs"}}, "retention": object{"min_free": 0}, "auth": object{"public": "live/**/.rewind/*"},
		}},
		"hls": object{"enabled": true, "replicas": 1, "config": object{"auth": object{"public": "live/**/.rewind/*"}}},
	}
}

// fleetValues are those of a fleet with two relays.
func fleetValues(kind string) object {
	v := relayValues(kind)
	origin, edge := relayIDs(kind)
	v["archive"], v["hls"] = object{"enabled": true, "config": object{"retention": object{"min_free": 0}}}, object{"enabled": true, "replicas": 1}
	v["control"] = object{"port": 8443}
	v["fleet"] = object{"enabled": true, "domain": "relays.test", "secret": "keys", "file": object{
		"home": "east", "regions": []object{{"id": "east", "origin": object{"id": origin}, "edges": []object{{"id": edge}}}},
	}}
	return v
}

// memberValues are those of such a fleet whose services are members.
func memberValues(kind string) object {
	v := fleetValues(kind)
	v["fleet"].(object)["members"] = true
	v["transcode"] = object{"enabled": true, "replicas": 1, "image": "registry.example/moqmesh-transcode:1"}
	return v
}

func TestRegionOfOneRelay(t *testing.T) {
	t.Parallel()
	v := memberValues("DaemonSet")
	v["fleet"].(object)["file"].(object)["regions"] = []object{{"id": "east", "origin": object{"id": "a", "viewers": true}}}
	if out, err := helm(t, os.DevNull, "template", "live", chart, "--values", writeJSON(t, v)); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func relayIDs(kind string) (origin, edge string) {
	if kind == "DaemonSet" {
		return nodes[0], nodes[1]
	}
	return "live-relay-0", "live-relay-1"
}

// TestValuesOfTheManual lints the chart with each example.
func TestValuesOfTheManual(t *testing.T) {
	t.Parallel()
	for _, values := range examples(t, "(?s)```yaml\n(.*?)```") {
		file := filepath.Join(t.TempDir(), "values.yaml")
		must(t, os.WriteFile(file, []byte(values), 0o600))
		// lint reports what the templates refuse as a mere note.
		for _, command := range [][]string{{"lint", "--strict"}, {"template", "live"}} {
			if out, err := helm(t, os.DevNull, append(command, chart, "--values", file)...); err != nil {
				t.Errorf("helm %s: %v\n%s\n%s", command[0], err, values, out)
			}
		}
	}
}

func TestBadValues(t *testing.T) {
	t.Parallel()
	values := writeJSON(t, fleetValues("StatefulSet"))
	// Helm reports all violations of the schema at once; the templates stop at their first.
	for _, tc := range []struct {
		set  string
		want []string
	}{
		{"relays.port=1,relay.replica=3,relay.kind=Deployment,relay.port=70000,relay.drainSeconds=20s,tls.publicSecret=,image.tag=,fleet.domain=,control.replicas=0",
			[]string{"'relays' not allowed", "'replica' not allowed", "'DaemonSet', 'StatefulSet'", "/relay/port", "/relay/drainSeconds",
				"/tls/publicSecret", "/image/tag", "/fleet/domain", "/control/replicas"}},
		{"relay.config.limits.session=5", []string{"relay.config: unknown setting limits.session"}},
		{"control.config.shutdown_patience=1h", []string{"drain_timeout is set by the chart"}},
		{"relay.config.drain_timeout=1h", []string{"drain_timeout is set by the chart"}},
		{"relay.config.cluster.connect[0]=https://a.example/?jwt=hunter2", []string{"cluster.connect holds a credential"}},
		{"relay.config.cluster.connect[0].token=hunter2", []string{"cluster.connect holds a credential"}},
		{"ingest.config.pull[0]=door=rtsp://me:hunter2@camera.example/", []string{"ingest.config: pull holds a credential"}},
		{"ingest.config.srt_passphrase=hunter2", []string{"srt_passphrase holds a credential"}},
		{"archive.config.push.to[0]=cam=rtmp://a.example/live/hunter2", []string{"push.to holds a credential"}},
		{"fleet.enabled=false", []string{"archive.config.auth is missing"}},
		{"transcode.enabled=true", []string{"transcode.image is missing"}},
		{"relay.internalPort=4443", []string{"must differ"}},
		{"relay.replicas=3", []string{"no relay has the id live-relay-2"}},
		{"fleet.file.regions[0].origin.url=https://a.example/", []string{"must be https://live-relay-0.relays.test:4443/"}},
		{"ingest.rtmpPort=0,ingest.rtmpsPort=0,ingest.srtPort=0", []string{"set at least one of"}},
	} {
		out, err := helm(t, os.DevNull, "template", "live", chart, "--values", values, "--set", tc.set)
		for _, want := range tc.want {
			if err == nil || !strings.Contains(out, want) || strings.Contains(out, "hunter2") {
				t.Errorf("%s: %v, want an error with %q and no credential:\n%.1000s", tc.set, err, want, out)
			}
		}
	}
}

// The HLS servers get only the token, and the archive only the key, which it needs in a fleet.
func TestArchiveSecret(t *testing.T) {
	t.Parallel()
	for keys, values := range []object{relayValues("DaemonSet"), fleetValues("StatefulSet")} {
		out, err := helm(t, os.DevNull, "template", "live", chart, "--values", writeJSON(t, values), "--set", "hls.archiveSecret=archive-auth")
		must(t, err)
		for text, want := range map[string]int{
			`archive.token_file = "/etc/moqmesh/archive/archive.jwt"`: 1, `auth.key = "/etc/moqmesh/archive/archive.jwk"`: keys,
			"key: archive.jwt": 1, "key: archive.jwk": keys, "mountPath: /etc/moqmesh/archive,": 1 + keys,
		} {
			if got := strings.Count(out, text); got != want {
				t.Errorf("%s occurs %d times, want %d", text, got, want)
			}
		}
	}
}

// TestValuesRendered looks for text in the objects that values lead to.
func TestValuesRendered(t *testing.T) {
	t.Parallel()
	const (
		camera   = "ingest.cameraSecret=,ingest.replicas=2,ingest.config.pull[0]=door=rtsp://camera.example/"
		onDemand = "ingest.cameraSecret=,ingest.config.pull_on_demand[0]=door=rtsp://camera.example/"
		secret   = "ingest.cameraSecret=cameras"
		scraper  = "networkPolicy.scrapers[0].podSelector.matchLabels.app=prometheus"
		policies = "NetworkPolicy/control NetworkPolicy/ingest NetworkPolicy/puller NetworkPolicy/relay NetworkPolicy/archive NetworkPolicy/hls"
	)
	values := writeJSON(t, fleetValues("StatefulSet"))
	header := regexp.MustCompile(`kind: (\w+)\nmetadata:\n  name: live-(.*)`)
	for _, tc := range []struct{ set, text, objects string }{
		{"", `"path":"/ready/renewals"`, "StatefulSet/control"},
		{"", "periodSeconds: 2, failureThreshold: 1800", "StatefulSet/archive"},
		{"", `api.usage_timeout = "3600s"`, "ConfigMap/relay ConfigMap/hls"},
		{"", "terminationGracePeriodSeconds: 3", "Deployment/hls StatefulSet/relay"},
		{"fleet.members=true,fleet.usageWaitSeconds=null", `api.usage_timeout = "3600s"`, "ConfigMap/relay ConfigMap/hls"},
		{"fleet.usageWaitSeconds=0", "terminationGracePeriodSeconds: 111", "StatefulSet/relay"},
		{"", `"port":"internal","protocol"`, ""},
		{scraper, `{"from":[{"podSelector":{"matchLabels":{"app":"prometheus"}}}],"ports":[{"port":"internal","protocol":"TCP"}]}`, policies},
		{"networkPolicy.openPorts[0].port=8889", `{"port":8889}`, policies},
		{"networkPolicy=null", "policyTypes", policies},
		{"networkPolicy.enabled=false", "policyTypes", ""},
		{"", "serviceAccountName", ""},
		{"archive.serviceAccountName=s3", `serviceAccountName: "s3"`, "StatefulSet/archive"},
		{"hls.replicas=1", "index.own", ""},
		{"hls.replicas=2", "index.own = false", "ConfigMap/hls"},
		{"hls.config.index.part=300ms", `hls.part = "300ms"`, "ConfigMap/hls"},
		{"agent.config.log.level=debug", `log.level = "debug"`, "ConfigMap/relay"},
		{"hls.replicas=2,hls.config.index.own=true", "index.own = true", "ConfigMap/hls"},
		{"ingest.cameraSecret=", "puller", ""},
		{camera, "camera.example", "ConfigMap/puller"},
		{camera, "replicas: 1\n  strategy: { type: Recreate }", "Deployment/puller"},
		{onDemand, "camera.example", "ConfigMap/puller"},
		{secret, `secretRef: { name: "cameras" }`, "Deployment/puller"},
		{secret, "component: puller", "NetworkPolicy/puller PodDisruptionBudget/puller ConfigMap/puller Deployment/puller"},
	} {
		out, err := helm(t, os.DevNull, "template", "live", chart, "--values", values, "--set", tc.set)
		var objects []string
		for doc := range strings.SplitSeq(out, "\n---\n") {
			if m := header.FindStringSubmatch(doc); m != nil && strings.Contains(doc, tc.text) {
				objects = append(objects, m[1]+"/"+m[2])
			}
		}
		if got := strings.Join(objects, " "); err != nil || got != tc.objects {
			t.Errorf("--set %q: %q is in %q, %v; want %q", tc.set, tc.text, got, err, tc.objects)
		}
	}
}
