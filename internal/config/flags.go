package config

import (
	"cmp"
	"strings"

	"github.com/moqmesh/moqmesh/internal/text"
)

// arguments are the parts of the command line that are not settings.
type arguments struct {
	file                 string   // positional argument
	operands             []string // all positional arguments
	help, version, print bool
}

// readArgs reads the settings on the command line.
func (l *loader[T]) readArgs(args []string) (a arguments) {
	flags, guessed := true, false // guessed: the word may be the value of the unknown flag before it
	for i := 0; i < len(args); i++ {
		arg := args[i]
		switch {
		case flags && arg == "--":
			flags, guessed = false, false
		case flags && strings.HasPrefix(arg, "-") && arg != "-":
			next := args[i+1:]
			used, known := l.readFlag(&a, arg, next)
			i += used
			guessed = !known && !strings.Contains(arg, "=")
		case guessed:
			guessed = false
		case a.file != "":
			a.operands = append(a.operands, arg)
			l.failUsage("command line", "one configuration file at most, "+text.FileName(a.file)+" is given already")
			l.unread = true
		default:
			a.file, a.operands = arg, []string{arg}
		}
	}
	return a
}

// readFlag reads a flag; used is the number of following words that belong to it.
func (l *loader[T]) readFlag(a *arguments, arg string, next []string) (used int, known bool) {
	name, value, inline := strings.Cut(arg, "=")
	switch name {
	case "-h", "--help":
		a.help = true
		return 0, true
	case "-V", "--version":
		a.version = true
		return 0, true
	case "--print-config":
		a.print = true
		return 0, true
	}
	sp, ok := l.schema.byFlag[strings.TrimPrefix(name, "--")]
	if !ok || !strings.HasPrefix(name, "--") {
		l.unknownFlag(name)
		return 0, false
	}
	switch {
	case inline:
	case isSwitch(sp.field.typ):
		value = "true"
	case len(next) == 0:
		l.failUsage(name, "needs a value: "+form(sp.field.typ))
		return 0, true
	default:
		value, used = next[0], 1
	}
	l.takeFlag(sp, name, value)
	return used, true
}

func (l *loader[T]) unknownFlag(name string) {
	at := Origin{Source: Flag, Name: name}
	for key, u := range l.schema.unsupported {
		if name == "--"+cmp.Or(u.Flag, flagName(key)) {
			l.unsupported(key, at)
			return
		}
	}
	if name == "--config" || name == "--config-file" || name == "-c" {
		l.failUsage(name, "unknown flag; give the file without a flag: "+l.schema.options.Program+" FILE.toml")
		l.unread = true // what the file would have set is not missing
		return
	}
	l.failUsage(name, "unknown flag"+Meant(name, l.schema.flags()))
}

// takeFlag combines repeated flags for lists; others may be given once.
func (l *loader[T]) takeFlag(sp spelling, name, value string) {
	for i := range l.entries {
		e := &l.entries[i]
		if e.origin.Source != Flag || e.spelling.field != sp.field || e.origin.Name != name {
			continue
		}
		if !isList(sp.field.typ) {
			l.failUsage(name, "given more than once")
			return
		}
		e.value = append(e.value.(texts), value)
		return
	}
	l.take(entry{spelling: sp, origin: Origin{Source: Flag, Name: name}, value: texts{value}})
}

// Unwrap removes quotes and Windows line ends, which some readers of environment files leave in values.
func Unwrap(value string) string {
	value = strings.TrimRight(value, "\r\n")
	if n := len(value); n >= 2 && (value[0] == '"' || value[0] == '\'') && strings.IndexByte(value[1:], value[0]) == n-2 {
		return value[1 : n-1]
	}
	return value
}

// readEnv reads the settings in the environment.
func (l *loader[T]) readEnv(env func(string) (string, bool)) {
	seen := map[string]bool{}
	for _, sp := range l.schema.spellings {
		if sp.env == "" || seen[sp.env] {
			continue
		}
		if value, ok := env(sp.env); ok {
			seen[sp.env] = true
			value = Unwrap(value)
			l.take(entry{spelling: sp, origin: Origin{Source: Env, Name: sp.env}, value: texts{value}})
		}
	}
	for _, u := range l.schema.options.Unsupported {
		name := l.schema.options.Prefix + envName(cmp.Or(u.Flag, u.Key))
		if _, ok := env(name); ok && !seen[name] {
			l.unsupported(u.Key, Origin{Source: Env, Name: name})
		}
	}
}
