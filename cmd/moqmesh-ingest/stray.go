package main

import (
	"errors"
	"regexp"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
)

// sourceURL finds the URL of something to pull from, alone or behind NAME=.
var sourceURL = regexp.MustCompile(`(?i)(^|=)(rtsps?|rtmps?|srt)://`)

const pullForm = `give a camera or server as --pull NAME=URL, with no space around the "="`

// readFile reads the configuration file. The other commands take the URL of the relay in its place.
func readFile(name string) ([]byte, error) {
	switch {
	case sourceURL.MatchString(name):
		return nil, errors.New("a URL is no file: " + pullForm)
	case strings.Contains(name, "://"):
		return nil, errors.New("a URL is no file: give the relay as --connect URL, or a control API as --api URL")
	}
	return config.ReadFile(name)
}

// explainStrays adds advice to the error for a command line with a source URL that belongs to no flag.
func explainStrays(err error, r *config.Report, args []string) error {
	problems, ok := errors.AsType[config.Problems](err)
	if !ok || !r.Unread || strings.Contains(r.File, "://") { // of that, readFile has said what to do
		return err
	}
	for i := 1; i < len(args); i++ {
		if sourceURL.MatchString(args[i]) && !strings.HasPrefix(args[i], "-") && !strings.HasPrefix(args[i-1], "-") {
			return append(problems, config.Problem{Text: pullForm})
		}
	}
	return err
}
