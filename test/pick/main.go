// Command pick prints a pattern for "go test -run" that selects some of the tests below the working directory.
//
//	pick shortened    those that -short skips or shortens, in whole or in part
//	pick share I/N    the Ith of N parts of about equal size, from 0; a test's name decides its part
//
// The pattern has names alone, so it also selects the tests of the same name in other packages.
package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

func main() {
	pattern, err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "pick:", err)
		os.Exit(1)
	}
	fmt.Println(pattern)
}

func run(args []string) (pattern string, err error) {
	pick, err := parseRule(args)
	if err != nil {
		return "", err
	}
	packages, err := readPackages(os.DirFS("."))
	if err != nil {
		return "", err
	}
	names := make(map[string]bool)
	for _, p := range packages {
		for _, name := range pick(p) {
			names[name] = true
		}
	}
	if len(names) == 0 {
		return "", errors.New("found no such test")
	}
	return "^(" + strings.Join(slices.Sorted(maps.Keys(names)), "|") + ")$", nil
}

func parseRule(args []string) (func(declarations) []string, error) {
	line := strings.Join(args, " ")
	if line == "shortened" {
		return declarations.shortened, nil
	}
	var part, parts uint32
	if _, err := fmt.Sscanf(line, "share %d/%d", &part, &parts); err != nil || part >= parts {
		return nil, fmt.Errorf(`want "shortened", or "share I/N" with I below N; got %q`, line)
	}
	return func(d declarations) []string { return d.share(part, parts) }, nil
}
