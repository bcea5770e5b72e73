package build

import (
	"runtime/debug"
	"testing"
)

func TestOf(t *testing.T) {
	ours := func(version string) debug.Module { return debug.Module{Path: module, Version: version} }
	dep := ours("v1.2.3")
	vcs := []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef0123"}, {Key: "vcs.modified", Value: "true"}}
	for name, tt := range map[string]struct {
		info debug.BuildInfo
		want Info
	}{
		"nothing noted":     {debug.BuildInfo{}, Info{"devel", "unknown"}},
		"go run":            {debug.BuildInfo{Main: ours("(devel)")}, Info{"devel", "unknown"}},
		"working copy":      {debug.BuildInfo{Main: ours("(devel)"), Settings: vcs}, Info{"devel", "0123456789ab-dirty"}},
		"install of a ref":  {debug.BuildInfo{Main: ours("v0.0.0-20261218101112-2cab7154aa00")}, Info{"v0.0.0-20261218101112-2cab7154aa00", "2cab7154aa00"}},
		"after a tag":       {debug.BuildInfo{Main: ours("v1.2.4-0.20261218101112-2cab7154aa00+dirty")}, Info{"v1.2.4-0.20261218101112-2cab7154aa00+dirty", "2cab7154aa00-dirty"}},
		"install of a tag":  {debug.BuildInfo{Main: ours("v1.2.3")}, Info{"v1.2.3", "unknown"}},
		"in other programs": {debug.BuildInfo{Main: debug.Module{Path: "example.com/x", Version: "v9"}, Deps: []*debug.Module{&dep}, Settings: vcs}, Info{"v1.2.3", "unknown"}},
	} {
		if got := of(&tt.info); got != tt.want {
			t.Errorf("%s: %+v, want %+v", name, got, tt.want)
		}
	}
}

func TestCommit(t *testing.T) {
	settings := []debug.BuildSetting{{Key: "vcs.revision", Value: "abc"}, {Key: "vcs.modified", Value: "false"}}
	if got := Commit(settings); got != "abc" {
		t.Errorf("commit = %q", got)
	}
	settings[1].Value = "true"
	if got := Commit(settings); got != "abc-dirty" {
		t.Errorf("commit = %q, want it marked", got)
	}
}
