//go:build e2e && linux

package kubernetes

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestChart installs and upgrades both modes with both kinds of workload, and runs their pods.
func TestChart(t *testing.T) {
	t.Parallel()
	server := startAPIServer(t)
	for _, tc := range []struct {
		mode, kind, level string
		values            func(kind string) object
		run               func(*testing.T, *site)
		long              bool
	}{
		{"relays", "DaemonSet", "privileged", relayValues, runRelays, false},
		{"fleet", "StatefulSet", "restricted", fleetValues, runFleet, true},
		{"members", "StatefulSet", "restricted", memberValues, runFleet, true},
		{"relays", "StatefulSet", "restricted", relayValues, runRelays, true},
		{"fleet", "DaemonSet", "privileged", fleetValues, runFleet, true},
	} {
		if tc.long && !testtool.Long {
			continue
		}
		name := strings.ToLower(tc.mode + "-" + tc.kind)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, values := server.newNamespace(t, name, tc.level), tc.values(tc.kind)
			n.release(t, "install", "--values", writeJSON(t, values))
			installed := n.workloads(t)
			if tc.mode == "relays" {
				n.release(t, "upgrade", "--reuse-values", "--set", "relay.config.auth.public=live/**,relay.config.cluster.dns.interval=200ms",
					"--set", "relay.config.auth.key=/etc/moqmesh/secrets/tokens/public.jwk")
			} else {
				n.release(t, "upgrade", "--values", writeJSON(t, values), "--set", "relay.config.cluster.max_hops=8,fleet.file.regions[0].name=East")
			}
			for component, w := range n.workloads(t) {
				if replaced := string(w.Spec.Template) != string(installed[component].Spec.Template); replaced != (component == "relay") {
					t.Errorf("%s: pods replaced = %v; want new relays only", component, replaced)
				}
				checkWorkload(t, n, w)
			}
			checkRelayServices(t, n, tc.kind)
			t.Run("processes", func(t *testing.T) {
				testtool.NeedRoot(t)
				tc.run(t, newSite(t, n))
			})
		})
	}
}

// checkWorkload checks what running the pods as processes does not show.
func checkWorkload(t *testing.T, n namespace, w workload) {
	t.Helper()
	expect := func(holds bool, what string) {
		t.Helper()
		if !holds {
			t.Errorf("%s: want %s", w.Metadata.Name, what)
		}
	}
	var pod struct{ Spec json.RawMessage }
	must(t, json.Unmarshal(w.Spec.Template, &pod))
	// Pods are validated more strictly than templates, and against the namespace's security level.
	must(t, n.call("POST", n.path("v1", "pods?dryRun=All"), object{"metadata": object{"name": "probe"}, "spec": pod.Spec}, nil))

	var p podTemplate
	must(t, json.Unmarshal(w.Spec.Template, &p))
	main := p.Spec.Containers[0]
	expect(p.Spec.HostNetwork == (w.Kind == "DaemonSet"), "hostNetwork in a DaemonSet only")
	expect(!p.Spec.HostNetwork || p.Spec.DNSPolicy == "ClusterFirstWithHostNet", "the cluster's DNS")
	expect(p.Spec.SecurityContext.RunAsUser == 65532, "the image's user")
	expect(main.LivenessProbe.TCPSocket != nil, "a liveness probe that the kernel answers")
	for _, c := range p.Spec.InitContainers {
		expect(c.RestartPolicy == "Always", "a sidecar")
	}
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		for _, m := range c.VolumeMounts {
			expect(m.SubPath == "", "no subPath")
		}
	}
	update, rollout := w.Spec.UpdateStrategy, w.Spec.Strategy
	rolling := update.Type+rollout.Type == "RollingUpdate" &&
		update.RollingUpdate.MaxUnavailable+rollout.RollingUpdate.MaxUnavailable <= 1
	expect(rolling || main.Name == "puller" && w.Spec.Replicas == 1, "one pod at a time")
	expect(slices.ContainsFunc(list[budget](t, n, "policy/v1", "poddisruptionbudgets"), func(b budget) bool {
		limit := b.Spec.MaxUnavailable
		if w.Kind == "DaemonSet" {
			limit = b.Spec.MinAvailable
		}
		return limit == 1 && selects(b.Spec.Selector.MatchLabels, p.Metadata.Labels)
	}), "a disruption budget")
	if !p.Spec.HostNetwork {
		checkPolicies(t, n, p)
	}
	if main.Name != "relay" {
		return
	}
	var files configMap
	must(t, n.call("GET", n.path("v1", "configmaps/live-relay"), nil, &files))
	has := func(line string) bool { return strings.Contains(files.Data["relay.toml"], line) }
	expect(has(`drain_timeout = "100s"`) && p.Spec.TerminationGracePeriodSeconds > main.Lifecycle.PreStop.Sleep.Seconds+100,
		"a grace period above preStop and drain_timeout")
	listens, probed := "[::]", ""
	if p.Spec.HostNetwork {
		listens, probed = "127.0.0.1", "127.0.0.1"
	}
	expect(has(`internal.listen = "`+listens+":") && main.LivenessProbe.TCPSocket.Host == probed && main.ReadinessProbe.HTTPGet.Host == probed,
		"the internal listener and the probes at "+listens)
}

// checkPolicies checks that other pods reach all ports of a pod but the internal one.
func checkPolicies(t *testing.T, n namespace, p podTemplate) {
	t.Helper()
	all := slices.DeleteFunc(list[networkPolicy](t, n, "networking.k8s.io/v1", "networkpolicies"), func(policy networkPolicy) bool {
		return !selects(policy.Spec.PodSelector.MatchLabels, p.Metadata.Labels)
	})
	main := p.Spec.Containers[0]
	for _, port := range main.Ports {
		open := len(all) == 0
		for _, policy := range all {
			for _, rule := range policy.Spec.Ingress {
				open = open || len(rule.Ports) == 0 || slices.Contains(rule.Ports, policyPort{port.ContainerPort, port.Protocol})
			}
		}
		if open != (port.Name != "internal") {
			t.Errorf("%s: other pods reach the port %s = %v", main.Name, port.Name, open)
		}
	}
}

func checkRelayServices(t *testing.T, n namespace, kind string) {
	t.Helper()
	var got []string
	for _, s := range list[service](t, n, "v1", "services?labelSelector=app.kubernetes.io/component=relay") {
		if !s.Spec.PublishNotReadyAddresses {
			t.Errorf("%s drops a relay that drains", s.Metadata.Name)
		}
		if s.Spec.ClusterIP != "None" {
			got = append(got, fmt.Sprint(s.Spec.Type, " ", s.Spec.Selector["statefulset.kubernetes.io/pod-name"], " ", s.Metadata.Annotations["example.com/host"]))
		}
	}
	var want []string
	if kind == "StatefulSet" {
		want = []string{"LoadBalancer live-relay-0 live-relay-0.relays.test", "LoadBalancer live-relay-1 live-relay-1.relays.test"}
	}
	if !slices.Equal(got, want) {
		t.Errorf("Services of relays: %q, want %q", got, want)
	}
}
