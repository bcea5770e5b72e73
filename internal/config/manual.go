package config

import (
	"reflect"
	"strings"

	"github.com/moqmesh/moqmesh/internal/manual"
)

// Manual describes the program for its man page and for completions.
func (s *Schema[T]) Manual() manual.Command {
	about, _ := strings.CutPrefix(strings.TrimSuffix(s.options.Summary, "."), s.options.Program+" ")
	c := manual.Command{
		Name: s.options.Program, Summary: strings.TrimPrefix(about, "is "), Synopsis: "[FLAGS] [FILE.toml]",
		About: "Flags override environment variables, and these override the file.",
		Sections: []manual.Section{{Title: "Options", Flags: []manual.Flag{
			{Name: "--help", About: "print all settings and exit"},
			{Name: "--version", About: "print the version and exit"},
			{Name: "--print-config", About: "print each setting with its origin and exit"},
			{Name: "--completion", Value: "SHELL", About: "print the script for completions in this shell and exit", Values: manual.Shells()},
		}}},
	}
	table := "-"
	for i, k := range s.Keys() {
		if k.table != table {
			table = k.table
			c.Sections = append(c.Sections, manual.Section{Title: heading(table)})
		}
		at := &c.Sections[len(c.Sections)-1]
		at.Flags = append(at.Flags, manualFlag(k, s.fields[i].typ))
	}
	return c
}

func manualFlag(k Key, t reflect.Type) manual.Flag {
	f := manual.Flag{About: k.Help, Values: fixed(t)}
	name, _ := strings.CutPrefix(k.Name, k.table+".")
	names := "Key " + name
	if k.Flag != "" {
		f.Name, names = "--"+k.Flag, names+", variable "+k.Env
	}
	if !isSwitch(t) {
		f.Value = "VALUE"
	}
	accepted := strings.ToUpper(k.Form[:1]) + k.Form[1:]
	if k.Default != "" {
		accepted += "; default " + k.Default
	}
	f.Notes = []string{accepted + ".", names + "."}
	return f
}

// fixed returns all values of a type that has a fixed list of them.
func fixed(t reflect.Type) []string {
	for !isValue(t) && (t.Kind() == reflect.Pointer || isList(t)) {
		t = t.Elem()
	}
	return choicesOf(t)
}
