package config

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/manual"
)

// Sources are what a configuration is loaded from. The functions must be set;
// [os.LookupEnv] and [ReadFile] are the usual ones.
type Sources struct {
	Args     []string // without the program's name
	Env      func(string) (string, bool)
	ReadFile func(string) ([]byte, error)
}

// Report describes how a configuration was assembled.
type Report struct {
	File     string            // the configuration file, "" for none
	Operands []string          // arguments that belong to no flag; they may hold secrets
	Origins  map[string]Origin // by canonical key; keys left at their default are absent
	Warnings Problems          // deprecated spellings and keys without effect
	Hidden   Problems          // settings of the file that a variable overrides with another value
	Unread   bool              // the file could not be read, or it is unclear which one: missing settings may be in it

	document *document // nil = none was read
}

// Locate adds the places of their keys to problems found in the merged configuration.
func (r *Report) Locate(ps Problems) Problems {
	out := slices.Clone(ps)
	for i := range out {
		key := out[i].Key
		out[i].Origin = r.Origins[key]
		if table, _, nested := strings.Cut(key, "."); nested && out[i].Origin.Source == Default && r.Origins[table].Source == File { // in a [Table]
			if out[i].Origin = r.document.origin(key); out[i].Origin.Line == 0 {
				out[i].Origin = r.Origins[table]
			}
		}
	}
	return out
}

// entry is a setting in one source.
type entry struct {
	spelling
	origin Origin
	value  any // TOML value or texts
	parsed reflect.Value
}

// loader collects the entries and problems of all sources.
type loader[T any] struct {
	schema   *Schema[T]
	entries  []entry
	problems Problems
	warnings Problems
	hidden   Problems
	document *document
	unread   bool // see [Report]
}

// Load merges the sources over the defaults and calls check, which may set values that depend on others and returns
// problems; nil = no check.
//
// The error is a [*Stop] if the command line only asks for information. Otherwise it is [Problems] with all errors in
// all sources and their places, and the configuration contains the valid settings.
func (s *Schema[T]) Load(src Sources, check func(*T, *Report) Problems) (T, *Report, error) {
	if text, asked := manual.Answer(src.Args, s.options.Version, s.Manual); asked {
		return s.defaults, &Report{}, &Stop{Output: text}
	}
	l := &loader[T]{schema: s}
	args := l.readArgs(src.Args)
	switch {
	case args.help:
		return s.defaults, &Report{}, &Stop{Output: s.Help()}
	case args.version:
		return s.defaults, &Report{}, &Stop{Output: s.options.Program + " " + s.options.Version + "\n"}
	}
	if args.file != "" {
		l.openFile(args.file, src.ReadFile)
	}
	l.readEnv(src.Env)
	cfg, origins := l.merge()
	l.problems.sort()
	l.warnings.sort()
	l.hidden.sort()
	r := &Report{File: args.file, Operands: args.operands, Origins: origins, Warnings: l.warnings, Hidden: l.hidden, Unread: l.unread, document: l.document}
	if check != nil {
		if found := check(&cfg, r); !r.Unread {
			l.problems = append(l.problems, r.Locate(found)...)
		}
	}
	err := l.problems.Err()
	if err == nil && args.print {
		err = &Stop{Output: s.Print(cfg, r)}
	}
	return cfg, r, err
}

func (l *loader[T]) openFile(name string, read func(string) ([]byte, error)) {
	data, err := read(name)
	if err != nil && strings.Contains(name, "://") {
		err = errors.New("found a URL, want the name of a file")
	}
	if err != nil {
		l.problems, l.unread = append(l.problems, Problem{Text: fmt.Sprintf("read the configuration: %v", err)}), true
		return
	}
	d, err := parseDocument(name, data)
	if err != nil {
		l.problems, l.unread = append(l.problems, err.(Problem)), true
		return
	}
	l.document = d
	l.readFile(d, nil, d.tree)
}

// take records a setting. It is parsed once all sources have been read.
func (l *loader[T]) take(e entry) { l.entries = append(l.entries, e) }

// merge parses all entries, including overridden ones, and sets each field to the one with the highest precedence.
func (l *loader[T]) merge() (T, map[string]Origin) {
	type slot struct {
		field  *field
		source Source
	}
	taken := map[slot]*entry{}
	for i := range l.entries {
		e := &l.entries[i]
		if !l.parse(e) {
			continue
		}
		l.remark(e)
		at := slot{e.field, e.origin.Source}
		if other := taken[at]; other == nil {
			taken[at] = e
		} else {
			l.conflict(other, e)
		}
	}
	cfg, origins := l.schema.defaults, map[string]Origin{}
	root := reflect.ValueOf(&cfg).Elem()
	for _, f := range l.schema.fields {
		l.compare(taken[slot{f, File}], taken[slot{f, Env}])
		for _, source := range []Source{Flag, Env, File} {
			if e := taken[slot{f, source}]; e != nil {
				root.FieldByIndex(f.index).Set(e.parsed)
				origins[f.Key] = e.origin
				break
			}
		}
	}
	return cfg, origins
}

// compare records that a variable overrides a different value in the file, since it may have been set for another
// program. nil = not set.
func (l *loader[T]) compare(file, env *entry) {
	if file == nil || env == nil || reflect.DeepEqual(file.parsed.Interface(), env.parsed.Interface()) {
		return
	}
	l.hidden = append(l.hidden, Problem{Origin: env.origin, Key: env.key, Text: "overrides " + file.key + " (" + file.origin.String() + ")"})
}

func (l *loader[T]) parse(e *entry) bool {
	if word, ok := l.schema.options.Words[e.field.Key][lastWord(e.value)]; ok {
		e.parsed = reflect.ValueOf(word)
		return true
	}
	v, err := decode(e.field.typ, e.value)
	if err != nil {
		l.failValue(e, err)
		return false
	}
	if e.alias != nil && e.alias.Convert != nil {
		v = reflect.ValueOf(e.alias.Convert(v.Interface()))
	}
	e.parsed = v
	return true
}

// lastWord returns a value as [Options.Words] spells it.
func lastWord(v any) string {
	if ts, ok := v.(texts); ok {
		v = ts[len(ts)-1]
	}
	return strings.ToLower(fmt.Sprint(v))
}

// failValue omits the value if it may be secret.
func (l *loader[T]) failValue(e *entry, err error) {
	text := err.Error()
	if m, ok := err.(errMismatch); ok && e.field.secret != "" {
		text = "found a value that is not shown, want " + m.want
	}
	l.problems = append(l.problems,
		Problem{Origin: e.origin, Key: e.key, Text: text, Usage: e.origin.Source == Flag})
}

// conflict reports different values for two spellings of a field in one source.
func (l *loader[T]) conflict(a, b *entry) {
	if reflect.DeepEqual(a.parsed.Interface(), b.parsed.Interface()) {
		return
	}
	other := a.origin.String()
	if a.origin.Source == File {
		other = fmt.Sprintf("%s (%s)", a.key, a.origin)
	}
	l.fail(b.origin, b.key, "conflicts with "+other+", another spelling of the same setting")
}

// remark warns about deprecated spellings and about tables without effect.
func (l *loader[T]) remark(e *entry) {
	if e.alias != nil && !e.alias.Silent {
		l.warn(e.origin, e.key, "released spelling, write "+e.modern())
	}
	inert := e.field.inert
	if inert != "" && !slices.ContainsFunc(l.warnings, func(w Problem) bool { return w.Text == inert }) {
		l.warn(e.origin, e.key, inert)
	}
}

// modern returns the current name in the form of the entry's source.
func (e *entry) modern() string {
	switch e.origin.Source {
	case Env:
		return e.field.Env
	case Flag:
		return "--" + e.field.Flag
	}
	return e.field.Key
}

func (l *loader[T]) fail(at Origin, key, text string) {
	l.problems = append(l.problems, Problem{Origin: at, Key: key, Text: text})
}

func (l *loader[T]) failUsage(flag, text string) {
	l.problems = append(l.problems, Problem{Origin: Origin{Source: Flag, Name: flag}, Text: text, Usage: true})
}

func (l *loader[T]) warn(at Origin, key, text string) {
	l.warnings = append(l.warnings, Problem{Origin: at, Key: key, Text: text})
}
