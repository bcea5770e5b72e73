package main

import (
	"context"
	"flag"
	"io"
	"strings"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/manual"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/token"
)

// outline is an output that takes help as it is, not as text.
type outline struct {
	strings.Builder // of commands that only have text
	flags           *flagSet
	commands        []command
}

// describe is this program for its man page and for completions.
func describe() manual.Command {
	c := manual.Command{
		Name: "moqmesh", Summary: "publish and watch live media over QUIC, and look after relays", Synopsis: "COMMAND [arguments]",
		About: strings.TrimSpace(statuses),
		Sections: []manual.Section{{Title: "Options", Flags: []manual.Flag{
			{Name: "--completion", Value: "SHELL", About: "print the script for completions in this shell and exit", Values: manual.Shells()},
			{Name: "--version", About: "print version and commit"},
		}}},
	}
	for _, sub := range commands() {
		c.Commands = append(c.Commands, sub.describe(c.Name))
	}
	return c
}

// describe asks the command for its help.
func (c command) describe(program string) manual.Command {
	var o outline
	c.main(context.Background(), []string{"-h"}, streams{strings.NewReader(""), &o, io.Discard})
	m := manual.Command{Name: program + " " + c.name, Summary: c.summary}
	for _, sub := range o.commands {
		m.Commands = append(m.Commands, sub.describe(m.Name))
	}
	var flags []manual.Flag
	if o.flags != nil {
		m.Synopsis, m.About, flags = strings.TrimSpace("[flags] "+o.flags.synopsis), o.flags.about, o.flags.describe()
	} else if o.Len() > 0 {
		m.Synopsis = "[flags] FILE"
		m.About, flags = readHelp(o.String())
	}
	m.Sections = []manual.Section{{Flags: flags}}
	return m
}

// readHelp reads the help of a command that has no flagSet: usage, paragraphs, and a list of flags.
func readHelp(text string) (about string, flags []manual.Flag) {
	_, text, _ = strings.Cut(text, "\n\n")
	about, list, _ := strings.Cut(text, "\n\n  --")
	list, _, _ = strings.Cut(list, "\n\n")
	for line := range strings.SplitSeq(list, "\n  --") {
		name, what, _ := strings.Cut(line, " ")
		flags = append(flags, manual.Flag{Name: "--" + name, About: strings.Join(strings.Fields(what), " ")})
	}
	return about, flags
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
		return compareLoads()
	case "load":
		for _, l := range bench.Shapes {
			all = append(all, l.Name)
		}
	}
	return all
}

func (f *flagSet) describe() (all []manual.Flag) {
	f.VisitAll(func(fl *flag.Flag) {
		value, about := described(fl)
		all = append(all, manual.Flag{Name: "--" + fl.Name, Value: value, About: about + initial(fl), Values: fixed(fl.Name)})
	})
	return all
}
