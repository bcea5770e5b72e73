// Package manual makes the man page and the shell completions of a program from a description of its command line.
//
// A program passes its arguments to [Answer] before it reads them. Packages and shells ask with them:
//
//	PROGRAM --man                  prints the man page
//	PROGRAM --completion SHELL     prints the script that a shell loads: bash, zsh or fish
//	PROGRAM --complete WORDS...    is how that script asks what may stand in place of the last word
package manual

import (
	"maps"
	"slices"
	"strings"
)

// Command is a program, or a command of one.
type Command struct {
	Name     string // as it is called, such as "moqmesh token sign"
	Summary  string // one line, without a full stop
	Synopsis string // the arguments
	About    string // paragraphs; indented lines stay as they are
	Sections []Section
	Commands []Command
}

// Section is a group of flags under a heading. Those of a command also work behind the commands below it.
type Section struct {
	Title string
	Flags []Flag
}

// Flag is one flag, or a setting that a file may hold, too.
type Flag struct {
	Name   string   // with its dashes; "" = in the file only
	Value  string   // what it takes, such as FILE; "" = nothing
	About  string   // what it does
	Notes  []string // a line each: what is accepted, other names
	Values []string // all that it accepts, if that is a fixed list
}

// Answer returns what args ask about the program that describe describes. ok is false if they ask for nothing here.
func Answer(args []string, version string, describe func() Command) (text string, ok bool) {
	switch {
	case len(args) == 1 && args[0] == "--man":
		c := describe()
		return c.Page(version), true
	case len(args) == 2 && args[0] == "--completion" && scripts[args[1]] != "":
		name := describe().Name
		return strings.NewReplacer("PROGRAM", name, "FUNCTION", strings.ReplaceAll(name, "-", "_")).Replace(scripts[args[1]]), true
	case len(args) > 1 && args[0] == "--complete":
		var b strings.Builder
		program := describe()
		for _, c := range program.complete(args[1:]) {
			b.WriteString(c.word + "\t" + c.about + "\n")
		}
		return b.String(), true
	}
	return "", false
}

// Shells are those that have completions.
func Shells() []string { return slices.Sorted(maps.Keys(scripts)) }

// flag finds a flag by its name.
func (c *Command) flag(name string) (Flag, bool) {
	for _, s := range c.Sections {
		if i := slices.IndexFunc(s.Flags, func(f Flag) bool { return f.Name == name }); i >= 0 && name != "" {
			return s.Flags[i], true
		}
	}
	return Flag{}, false
}

// below finds a command by its last word.
func (c *Command) below(word string) *Command {
	i := slices.IndexFunc(c.Commands, func(sub Command) bool { return sub.word() == word })
	if i < 0 {
		return nil
	}
	return &c.Commands[i]
}

func (c *Command) word() string { return c.Name[strings.LastIndexByte(c.Name, ' ')+1:] }
