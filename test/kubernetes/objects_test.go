//go:build e2e && linux

package kubernetes

import "encoding/json"

// The fields of Kubernetes objects that the tests read.

type metadata struct {
	Name        string
	Labels      map[string]string
	Annotations map[string]string
}

// workload is a DaemonSet, StatefulSet or Deployment.
type workload struct {
	Kind     string
	Metadata metadata
	Spec     struct {
		Replicas                 int
		ServiceName              string
		UpdateStrategy, Strategy struct {
			Type          string
			RollingUpdate struct{ MaxUnavailable, MaxSurge int }
		}
		Template json.RawMessage
	}
}

type podTemplate struct {
	Metadata metadata
	Spec     struct {
		HostNetwork                   bool
		DNSPolicy                     string
		TerminationGracePeriodSeconds int
		SecurityContext               struct{ RunAsUser, RunAsGroup, FSGroup int }
		InitContainers, Containers    []container
		Volumes                       []volume
	}
}

type container struct {
	Name, RestartPolicy string
	Image               string
	Command             []string
	Env                 []struct {
		Name, Value string
		ValueFrom   struct{ FieldRef struct{ FieldPath string } }
	}
	EnvFrom []struct{ SecretRef struct{ Name string } }
	Ports   []struct {
		Name, Protocol string
		ContainerPort  int
	}
	VolumeMounts []struct {
		Name, MountPath, SubPath string
		ReadOnly                 bool
	}
	StartupProbe, LivenessProbe, ReadinessProbe *probe
	Lifecycle                                   struct {
		PreStop struct{ Sleep struct{ Seconds int } }
	}
}

type probe struct {
	Exec               *struct{ Command []string }
	TCPSocket, HTTPGet *struct{ Host, Port, Path string }
}

type volume struct {
	Name      string
	ConfigMap *struct{ Name string }
	Secret    *struct {
		SecretName  string
		DefaultMode uint32
		Items       []struct{ Key, Path string }
	}
}

type service struct {
	Metadata metadata
	Spec     struct {
		Type, ClusterIP          string
		PublishNotReadyAddresses bool
		Selector                 map[string]string
		Ports                    []struct {
			Port                 int
			TargetPort, Protocol string
		}
	}
}

type configMap struct{ Data map[string]string }

type budget struct {
	Spec struct {
		MinAvailable, MaxUnavailable int
		Selector                     struct{ MatchLabels map[string]string }
	}
}

type networkPolicy struct {
	Spec struct {
		PodSelector struct{ MatchLabels map[string]string }
		Ingress     []struct{ Ports []policyPort }
	}
}

type policyPort struct {
	Port     int
	Protocol string
}

// selects reports whether labels have all that a selector asks for.
func selects(selector, labels map[string]string) bool {
	for k, v := range selector {
		if labels[k] != v {
			return false
		}
	}
	return len(selector) > 0
}

// port returns the number and protocol of a named port; 0 = there is none.
func (c container) port(name string) (int, string) {
	for _, p := range c.Ports {
		if p.Name == name {
			return p.ContainerPort, p.Protocol
		}
	}
	return 0, ""
}
