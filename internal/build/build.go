// Package build returns the version of this project in a program, as recorded by the Go tool: also after "go install
// …@VERSION", and in other programs that import the project.
package build

import (
	"cmp"
	"regexp"
	"runtime/debug"
)

const module = "github.com/moqmesh/moqmesh"

// version is set by release builds: -ldflags "-X github.com/moqmesh/moqmesh/internal/build.version=v1.2.3".
var version string

// Info is a version, or "devel", and its commit, or "unknown".
type Info struct{ Version, Commit string }

// Read returns those of the running program.
func Read() Info {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return of(info)
}

// pseudo matches the end of a pseudo-version, which the Go tool creates for a commit without a tag.
var pseudo = regexp.MustCompile(`[.-]\d{14}-([0-9a-f]{12})(\+dirty)?$`)

func of(info *debug.BuildInfo) Info {
	var v Info
	for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
		if m.Path == module && m.Version != "(devel)" {
			v.Version = m.Version
			break
		}
	}
	if m := pseudo.FindStringSubmatch(v.Version); m != nil {
		v.Commit = m[1]
		if m[2] != "" {
			v.Commit += "-dirty"
		}
	}
	if info.Main.Path == module {
		v.Commit = cmp.Or(Commit(info.Settings), v.Commit)
	}
	return Info{cmp.Or(version, v.Version, "devel"), cmp.Or(v.Commit, "unknown")}
}

// Commit returns the commit of the working copy; "" = it was not built from one.
func Commit(settings []debug.BuildSetting) string {
	revision, modified := "", ""
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value[:min(len(s.Value), 12)]
		case s.Key == "vcs.modified" && s.Value == "true":
			modified = "-dirty"
		}
	}
	if revision == "" {
		return ""
	}
	return revision + modified
}
