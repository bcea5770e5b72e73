package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// platforms are those whose programs differ in what they link.
var platforms = []string{"linux", "darwin", "windows"}

// captionLicence is that of a library in the player, which the programs embed.
const captionLicence = "web/captions/cea608.LICENSE"

// module is what "go list" says of the module of a package, and what we found in it.
type module struct {
	Path, Version, Dir string
	Replace            *module
	licences           map[string]string // texts, by file
}

// linked is what the programs consist of.
type linked struct {
	modules map[string]*module         // by path
	of      map[string]map[string]bool // paths of the modules of each program
}

// findLinked lists the modules of all programs on all platforms.
func findLinked() (linked, error) {
	l := linked{map[string]*module{}, map[string]map[string]bool{}}
	for _, system := range platforms {
		for _, program := range programs {
			if system == "windows" && program != "moqmesh" {
				continue
			}
			if err := l.add(system, program); err != nil {
				return l, err
			}
		}
	}
	return l, nil
}

// writeLicences writes the licences alone, for the image of deploy/Dockerfile.
func writeLicences(file string) error {
	l, err := findLinked()
	if err != nil {
		return err
	}
	texts, err := l.licences()
	if err != nil {
		return err
	}
	return write(file, texts)
}

// writeModules writes the licences and the SBOM.
func writeModules(dir, version string) error {
	l, err := findLinked()
	if err != nil {
		return err
	}
	texts, err := l.licences()
	if err != nil {
		return err
	}
	bom, err := l.bom(version)
	if err != nil {
		return err
	}
	return errors.Join(write(filepath.Join(dir, "licenses.txt"), texts), write(filepath.Join(dir, "sbom.cdx.json"), bom))
}

// add notes what a program links on an operating system.
func (l linked) add(system, program string) error {
	if l.of[program] == nil {
		l.of[program] = map[string]bool{}
	}
	out, err := output("env", "GOOS="+system, "go", "list", "-deps", "-json=Dir,GoFiles,Standard,Root,Module", "./cmd/"+program)
	if err != nil {
		return err
	}
	for list := json.NewDecoder(bytes.NewReader(out)); ; {
		var p struct {
			Dir      string
			Root     string
			GoFiles  []string
			Standard bool
			Module   *module
		}
		if err := list.Decode(&p); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if p.Standard {
			p.Module = &module{Path: "std", Version: strings.TrimPrefix(runtime.Version(), "go"), Dir: p.Root}
			p.Dir = p.Module.Dir
		}
		if p.Module.Path == ours {
			continue
		}
		if l.modules[p.Module.Path] == nil {
			p.Module.licences = map[string]string{}
			l.modules[p.Module.Path] = p.Module
		}
		l.of[program][p.Module.Path] = true
		if err := l.modules[p.Module.Path].search(p.Dir, p.GoFiles); err != nil {
			return err
		}
	}
}

var licence = regexp.MustCompile(`(?i)^(un)?licen[sc]e|^copying|^notice|^patents|-license$`)

// search notes the licences of a package: those in its folder and in the ones above it, since parts of a module may
// have their own. Where there are none, its sources begin with them.
func (m *module) search(dir string, sources []string) error {
	for at := dir; strings.HasPrefix(at, m.Dir); at = filepath.Dir(at) {
		files, err := os.ReadDir(at)
		if err != nil {
			return err
		}
		for _, f := range files {
			if !f.Type().IsRegular() || !licence.MatchString(f.Name()) || filepath.Ext(f.Name()) == ".go" {
				continue
			}
			if err := m.note(filepath.Join(at, f.Name()), func(text string) string { return text }); err != nil {
				return err
			}
		}
	}
	for i := 0; i < len(sources) && len(m.licences) == 0; i++ {
		if err := m.note(filepath.Join(dir, sources[i]), header); err != nil {
			return err
		}
	}
	return nil
}

// note keeps the part of a file that is a licence.
func (m *module) note(file string, part func(string) string) error {
	name, err := filepath.Rel(m.Dir, file)
	if err != nil || m.licences[name] != "" {
		return err
	}
	data, err := os.ReadFile(file)
	if text := strings.TrimSpace(part(string(data))); text != "" {
		m.licences[name] = text
	}
	return err
}

// header returns the licence at the beginning of a source file.
func header(source string) string {
	text, _, _ := strings.Cut(source, "\n\n")
	if !strings.HasPrefix(text, "// Copyright") || !strings.Contains(text, "Redistribution") && !strings.Contains(text, "Permission") {
		return ""
	}
	return regexp.MustCompile("(?m)^// ?").ReplaceAllString(text, "")
}

// sorted lists the modules by path.
func (l linked) sorted() []*module {
	return slices.SortedFunc(maps.Values(l.modules), func(a, b *module) int { return cmp.Compare(a.Path, b.Path) })
}

// licences returns all texts. A module without one must not be in a release.
func (l linked) licences() ([]byte, error) {
	var b bytes.Buffer
	own, err := os.ReadFile("LICENSE")
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(&b, "moqmesh is licensed as follows. Its programs contain the modules further below, each with its own licence.\n\n%s", own)
	for _, m := range l.sorted() {
		if len(m.licences) == 0 {
			return nil, fmt.Errorf("no licence in %s: %w", m.Dir, fs.ErrNotExist)
		}
		for _, name := range slices.Sorted(maps.Keys(m.licences)) {
			fmt.Fprintf(&b, "\n%s\n%s %s, %s\n\n%s\n", strings.Repeat("=", 80), m.Path, m.Version, name, m.licences[name])
		}
	}
	captions, err := os.ReadFile(captionLicence)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(&b, "\n%s\n%s", strings.Repeat("=", 80), captions)
	return b.Bytes(), nil
}
