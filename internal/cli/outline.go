package cli

import (
	"context"
	"flag"
	"io"
	"strings"

	"github.com/moqmesh/moqmesh/internal/manual"
)

// outline is an output that takes help as it is, not as text.
type outline struct {
	strings.Builder // of commands that only have text
	flags           *FlagSet
	commands        []Command
}

// Describe asks the command for its help. choices lists the values of a flag, for completions.
func (c Command) Describe(program string, choices func(flag string) []string) manual.Command {
	var o outline
	c.Main(context.Background(), []string{"-h"}, Streams{strings.NewReader(""), &o, io.Discard})
	m := manual.Command{Name: program + " " + c.Name, Summary: c.Summary}
	for _, sub := range o.commands {
		m.Commands = append(m.Commands, sub.Describe(m.Name, choices))
	}
	var flags []manual.Flag
	if o.flags != nil {
		m.Synopsis, m.About, flags = strings.TrimSpace("[flags] "+o.flags.Synopsis), o.flags.about, o.flags.describe(choices)
	} else if o.Len() > 0 {
		m.Synopsis = "[flags] FILE"
		m.About, flags = readHelp(o.String())
	}
	m.Sections = []manual.Section{{Flags: flags}}
	return m
}

// readHelp reads the help of a command that has no FlagSet: usage, paragraphs, and a list of flags.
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

func (f *FlagSet) describe(choices func(flag string) []string) (all []manual.Flag) {
	f.VisitAll(func(fl *flag.Flag) {
		value, about := described(fl)
		all = append(all, manual.Flag{Name: "--" + fl.Name, Value: value, About: about + initial(fl), Values: choices(fl.Name)})
	})
	return all
}
