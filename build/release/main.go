// Command release writes what a release has besides its programs into a folder: man pages, completions, the licences
// of everything that is linked, and a list of it (SBOM). "make release" runs it, then goreleaser, which packs all.
//
//	go run ./build/release FOLDER VERSION
//	go run ./build/release -licenses FILE
//
// The same commit yields the same files.
package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// ours is the path of this module.
const ours = "github.com/moqmesh/moqmesh"

// programs are those of a release. Each says about itself what its man page and completions need.
var programs = []string{"moqmesh", "moqmesh-relay", "moqmesh-control", "moqmesh-meter", "moqmesh-ingest", "moqmesh-archive", "moqmesh-hls", "moqmesh-transcode"}

// completions is where packages put the script of a shell.
var completions = map[string]string{"bash": "%s", "zsh": "_%s", "fish": "%s.fish"}

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: go run ./build/release FOLDER VERSION | -licenses FILE")
		os.Exit(2)
	}
	var err error
	if os.Args[1] == "-licenses" {
		err = writeLicences(os.Args[2])
	} else {
		err = run(os.Args[1], os.Args[2])
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run(dir, version string) error {
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := writeModules(dir, version); err != nil {
		return err
	}
	bin, err := os.MkdirTemp("", "moqmesh-release-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(bin)
	// As goreleaser.yaml builds them, so that most of the work is done once.
	if _, err := output("go", "build", "-ldflags", "-s -w -X "+ours+"/internal/build.version="+version, "-o", bin+"/", "./cmd/..."); err != nil {
		return err
	}
	for _, name := range programs {
		if err := writeManual(dir, name, filepath.Join(bin, name)); err != nil {
			return err
		}
	}
	return nil
}

// writeManual asks a program for its man page and completions.
func writeManual(dir, name, program string) error {
	page, err := output(program, "--man")
	if err != nil {
		return err
	}
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	w.Write(page)
	w.Close()
	if err := write(filepath.Join(dir, "man", name+".1.gz"), packed.Bytes()); err != nil {
		return err
	}
	for shell, file := range completions {
		script, err := output(program, "--completion", shell)
		if err != nil {
			return err
		}
		if err := write(filepath.Join(dir, "completions", shell, fmt.Sprintf(file, name)), script); err != nil {
			return err
		}
	}
	return nil
}

// output runs a command and returns what it prints.
func output(name string, args ...string) ([]byte, error) {
	cmd := exec.Command(name, args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), "CGO_ENABLED=0"), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", name, args[0], err)
	}
	return out, nil
}

func write(file string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, data, 0o644)
}
