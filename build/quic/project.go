package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
)

// library is the module that holds this command and the additions.
const library = "github.com/moqmesh/moqmesh"

// project is the module or workspace that the command runs in.
type project struct {
	mod  string // the path of go.mod; unused if there is a workspace
	work string // the path of the project's own go.work, or "off"
}

// findProject finds the project as the go command does. If GOWORK names a file that this command
// wrote, the project is what the go command would find without it.
func findProject() (project, error) {
	var env struct{ GOMOD, GOWORK string }
	asked := project{work: os.Getenv("GOWORK")}
	if asked.work != "off" && generated(asked.work) {
		asked.work = "auto"
	}
	if err := asked.goJSON(&env, "env", "-json", "GOMOD", "GOWORK"); err != nil {
		return project{}, err
	}
	if env.GOWORK != "" && env.GOWORK != "off" && !generated(env.GOWORK) {
		return project{work: env.GOWORK}, nil
	}
	if env.GOMOD == "" || env.GOMOD == os.DevNull {
		return project{}, fmt.Errorf("there is no go.mod here: run this command in a module that requires %s", library)
	}
	return project{mod: env.GOMOD, work: "off"}, nil
}

// selected is what "go list -m" says about a module.
type selected struct {
	Path, Version, Dir string
	Main               bool
	Replace            *selected
}

// sources returns the folders of quic-go and of the library, downloaded if need be. The additions
// reach into quic-go, so they are safe only with the version that the library was tested with.
func (p project) sources() (quicDir, libraryDir string, err error) {
	ours, err := p.find(library)
	if err != nil {
		return "", "", err
	}
	if own, ok := debug.ReadBuildInfo(); ok && own.Main.Sum != "" && ours.Replace == nil && own.Main.Version != ours.Version {
		return "", "", fmt.Errorf("this command is from moqmesh %s, which is not the version that you build with: run it without @VERSION", own.Main.Version)
	}
	var mod struct{ Require []selected }
	if err := p.goJSON(&mod, "mod", "edit", "-json", filepath.Join(ours.Dir, "go.mod")); err != nil {
		return "", "", err
	}
	quic, err := p.find(module)
	if err != nil {
		return "", "", err
	}
	if quic.Main || quic.Replace != nil {
		return "", "", fmt.Errorf("your go.mod or go.work replaces %s, and the copy would override that: remove the replacement", module)
	}
	for _, tested := range mod.Require {
		if tested.Path == module && tested.Version != quic.Version {
			return "", "", fmt.Errorf("you build with quic-go %s, but the additions are written for %s: update moqmesh, or run \"go get %s@%[2]s\"",
				quic.Version, tested.Version, module)
		}
	}
	return quic.Dir, ours.Dir, nil
}

// find returns the version of a module that the project builds with. It ignores a vendor folder,
// which holds neither the additions nor all of quic-go.
func (p project) find(path string) (m selected, err error) {
	if err := p.goJSON(&m, "list", "-mod=readonly", "-m", "-json", path); err != nil {
		return m, err
	}
	if m.Main || m.Replace != nil && m.Replace.Version == "" {
		return m, nil
	}
	var downloaded struct{ Dir string } // the download also verifies the module against go.sum
	err = p.goJSON(&downloaded, "mod", "download", "-json", path)
	m.Dir = downloaded.Dir
	return m, err
}

func (p project) goJSON(answer any, args ...string) error {
	out, err := p.goCommand(args...)
	if err != nil {
		return err
	}
	return json.Unmarshal(out, answer)
}

func (p project) goCommand(args ...string) ([]byte, error) {
	cmd := exec.Command("go", args...)
	cmd.Env = append(os.Environ(), "GOWORK="+p.work)
	out, err := cmd.Output()
	if err != nil {
		if exit, ok := errors.AsType[*exec.ExitError](err); ok {
			out = append(out, exit.Stderr...)
		}
		return nil, fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return out, nil
}
