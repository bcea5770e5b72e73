package service

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/hostcheck"
)

// Checker is the [Settings] of any program.
type Checker interface {
	match(checkedFile) []int
	check(ctx context.Context, file checkedFile, host bool) result
}

// checkedFile is read only once, since it may be a pipe.
type checkedFile struct {
	name    string // "" = there is none, and the defaults apply
	content func() ([]byte, error)
}

func newCheckedFile(name string) checkedFile {
	return checkedFile{name, sync.OnceValues(func() ([]byte, error) { return config.ReadFile(name) })}
}

func (s Settings[C]) loadFile(file checkedFile) (C, *config.Report, config.Problems) {
	s.URLHint = nil // it names flags of the program
	read := func(string) ([]byte, error) { return file.content() }
	cfg, report, err := s.load(&Process{Args: []string{"--", file.name}}, read)
	problems, _ := errors.AsType[config.Problems](err)
	return cfg, report, problems
}

// recognise returns the program that a file matches best; the earlier one wins a tie.
func recognise(file checkedFile, programs []Checker) Checker {
	return slices.MaxFunc(programs, func(a, b Checker) int { return slices.Compare(a.match(file), b.match(file)) })
}

// match scores a file by the settings that the program knows, then by being valid, then by the program's name in its
// own, and last by having few problems.
func (s Settings[C]) match(file checkedFile) []int {
	_, report, problems := s.loadFile(file)
	name := strings.TrimPrefix(s.Schema.Program(), "moqmesh-")
	score := []int{len(report.Origins), -min(len(problems), 1), strings.Count(filepath.Base(file.name), name)}
	if len(report.Origins) > 0 {
		score = append(score, -len(problems))
	}
	return score
}

func (s Settings[C]) check(ctx context.Context, file checkedFile, host bool) result {
	cfg, report, found := s.loadFile(file)
	if file.name == "" {
		found = nil
	} else if !report.Unread {
		found = append(found, report.Locate(s.Check(ctx, cfg))...)
		if s.Advice != nil {
			report.Warnings = append(report.Warnings, report.Locate(s.Advice(cfg))...)
		}
	}
	var problems config.Problems
	for _, p := range found {
		if p.Later == "" {
			problems = append(problems, p)
			continue
		}
		p.Text += "; " + p.Later
		report.Warnings = append(report.Warnings, p)
	}
	res := result{File: file.name, what: s.What}
	problems.AddIf(host && s.Demand == nil, "", "--host is only for the file of a relay")
	if host && s.Demand != nil {
		readings, err := hostcheck.Read()
		problems.Add("", err)
		res.Host = hostcheck.Evaluate(readings, s.Demand(cfg))
	}
	res.Problems, res.Warnings = lines(problems), lines(report.Warnings)
	return res
}
