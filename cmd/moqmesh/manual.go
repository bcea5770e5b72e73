package main

import (
	"strings"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/cli/benchcmd"
	"github.com/moqmesh/moqmesh/internal/manual"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/token"
)

// describe is this program for its man page and for completions.
func describe() manual.Command {
	c := manual.Command{
		Name: "moqmesh", Summary: "publish and watch live media over QUIC, and look after relays", Synopsis: "COMMAND [arguments]",
		About: strings.TrimSpace(cli.ExitStatusHelp),
		Sections: []manual.Section{{Title: "Options", Flags: []manual.Flag{
			{Name: "--completion", Value: "SHELL", About: "print the script for completions in this shell and exit", Values: manual.Shells()},
			{Name: "--version", About: "print version and commit"},
		}}},
	}
	for _, sub := range commands() {
		c.Commands = append(c.Commands, sub.Describe(c.Name, fixed))
	}
	return c
}

// fixed returns all values of a flag that has a fixed list of them. A name means the same in every command.
func fixed(name string) (all []string) {
	switch name {
	case "algorithm":
		return token.Algorithms()
	case "protocol", "protocols":
		return conf.Version("").Choices()
	case "scheme", "schemes":
		return []string{"moqt", "https"}
	case "loads":
		return benchcmd.CompareLoads()
	case "load":
		for _, l := range bench.Shapes {
			all = append(all, l.Name)
		}
	}
	return all
}
