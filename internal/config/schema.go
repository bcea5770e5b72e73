package config

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Options describe a program's configuration besides its struct.
type Options struct {
	Program string // name of the command, for the help
	Example string // lines that the help shows before the settings; empty = none
	Summary string // one sentence, for the help
	Version string // printed by --version
	Prefix  string // of environment variables, such as "MOQ_"

	Aliases     []Alias
	Unsupported []Unsupported
	// Words are the values that other programs write in place of ours, by key. Each has the type of its setting.
	Words map[string]map[string]any
}

// Alias is a deprecated spelling, which works with a warning.
type Alias struct {
	Old string // dotted key; empty if only the flag is deprecated
	New string // current key
	// Flag and Env are old names that do not follow from Old.
	Flag, Env string
	// Convert converts an old value, parsed with the type of the new key; nil = no change.
	Convert func(any) any
	// Silent aliases give no warning, so that "check --strict" accepts them.
	Silent bool
}

// Unsupported is a key of other programs that has no counterpart here.
type Unsupported struct {
	Key      string
	Flag     string // where it does not follow from Key
	Note     string // what to do instead; may be empty
	Harmless bool   // only warn
}

// field is one setting: a leaf of the struct.
type field struct {
	Key, Flag, Env, Help string
	table                string // its table's key, "" at the top
	inert                string
	was                  string
	live                 bool
	secret               string
	index                []int
	typ                  reflect.Type
}

// spelling is one way to name a field.
type spelling struct {
	key, flag, env string
	alias          *Alias // nil: the canonical one
	field          *field
}

// Schema describes the configuration struct T. It is immutable.
type Schema[T any] struct {
	options     Options
	defaults    T
	fields      []*field
	byKey       map[string]spelling
	byFlag      map[string]spelling
	spellings   []spelling // canonical first, in struct order
	unsupported map[string]Unsupported
}

// New creates a Schema from the tags of T. defaults is the configuration without any source. It panics on contradictory
// tags or names.
func New[T any](defaults T, o Options) *Schema[T] {
	s := &Schema[T]{
		options: o, defaults: defaults,
		byKey: map[string]spelling{}, byFlag: map[string]spelling{},
		unsupported: map[string]Unsupported{},
	}
	s.collect(reflect.TypeFor[T](), field{})
	s.groupByTable()
	for _, f := range s.fields {
		s.add(spelling{key: f.Key, flag: f.Flag, env: f.Env, field: f})
	}
	s.addAliases()
	for _, u := range o.Unsupported {
		s.unsupported[u.Key] = u
	}
	return s
}

// collect appends the fields of t; above contains inherited properties.
func (s *Schema[T]) collect(t reflect.Type, above field) {
	for i := range t.NumField() {
		sf := t.Field(i)
		name, ok := sf.Tag.Lookup("key")
		if !ok {
			continue
		}
		f := s.describe(sf, name, above)
		f.index = append(slices.Clone(above.index), i)
		if isTable(sf.Type) {
			s.collect(sf.Type, f)
		} else {
			s.fields = append(s.fields, &f)
		}
	}
}

func (s *Schema[T]) describe(sf reflect.StructField, name string, above field) field {
	key, absolute := strings.CutPrefix(name, "/")
	if !absolute {
		key = join(above.Key, name)
	}
	f := field{
		Key: key, table: key[:max(strings.LastIndexByte(key, '.'), 0)], typ: sf.Type, was: sf.Tag.Get("was"),
		Help: sf.Tag.Get("help"), secret: sf.Tag.Get("secret"),
		live: above.live || sf.Tag.Get("reload") == "live", inert: above.inert,
	}
	if note := sf.Tag.Get("inert"); note == "-" {
		f.inert = ""
	} else if note != "" {
		f.inert = note
	}
	f.Flag, f.Env = flagName(f.Key), s.options.Prefix+envName(f.Key)
	if flag, ok := sf.Tag.Lookup("flag"); ok {
		f.Flag, f.Env = flag, s.options.Prefix+envName(flag)
	}
	if f.Flag == "-" {
		f.Flag, f.Env = "", ""
	}
	return f
}

// groupByTable moves each field up to the first one of its table.
func (s *Schema[T]) groupByTable() {
	first := make(map[string]int)
	for i, f := range slices.Backward(s.fields) {
		first[f.table] = i
	}
	slices.SortStableFunc(s.fields, func(a, b *field) int { return first[a.table] - first[b.table] })
}

// isTable reports whether the fields of t are settings themselves.
func isTable(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t != amountType && !isValue(t)
}

func (s *Schema[T]) add(sp spelling) {
	if _, taken := s.byKey[sp.key]; taken {
		panic(fmt.Sprintf("config: key %s is defined twice", sp.key))
	}
	if sp.key != "" {
		s.byKey[sp.key] = sp
	}
	s.spellings = append(s.spellings, sp)
	other, taken := s.byFlag[sp.flag]
	if taken && other.field != sp.field {
		panic(fmt.Sprintf("config: flag --%s means both %s and %s", sp.flag, other.field.Key, sp.field.Key))
	}
	if sp.flag != "" && !taken { // an old key may share the flag of the new one
		s.byFlag[sp.flag] = sp
	}
}

func (s *Schema[T]) addAliases() {
	for _, f := range s.fields {
		if f.was == "" {
			continue
		}
		sp := s.aliasOf(&Alias{Old: f.was, Silent: true}, f)
		if sp.key == f.Key { // only the flag and the variable have changed
			sp.key = ""
		}
		s.add(sp)
	}
	for i := range s.options.Aliases {
		a := &s.options.Aliases[i]
		f, ok := s.byKey[a.New]
		if !ok {
			panic("config: no key " + a.New + " for its old name " + a.Old + a.Flag)
		}
		s.add(s.aliasOf(a, f.field))
	}
}

func (s *Schema[T]) aliasOf(a *Alias, f *field) spelling {
	sp := spelling{key: a.Old, flag: cmp.Or(a.Flag, flagName(a.Old)), env: a.Env, alias: a, field: f}
	if sp.env == "" && a.Old != "" {
		sp.env = s.options.Prefix + envName(a.Old)
	}
	return sp
}

// keys lists every key that may be written, for hints.
func (s *Schema[T]) keys() []string {
	var out []string
	for _, sp := range s.spellings {
		if sp.key != "" {
			out = append(out, sp.key)
		}
	}
	return out
}

// tables lists every table that may be written, for hints.
func (s *Schema[T]) tables() []string {
	var out []string
	for _, key := range s.keys() {
		if i := strings.LastIndexByte(key, '.'); i > 0 && !slices.Contains(out, key[:i]) {
			out = append(out, key[:i])
		} else if s.byKey[key].field.typ == reflect.TypeFor[Table]() {
			out = append(out, key)
		}
	}
	return out
}

func (s *Schema[T]) flags() []string {
	out := []string{"--help", "--version", "--print-config"}
	for _, sp := range s.spellings {
		if sp.flag != "" {
			out = append(out, "--"+sp.flag)
		}
	}
	return out
}

// hasBelow reports whether key is a table of known keys.
func (s *Schema[T]) hasBelow(key string) bool {
	for _, sp := range s.spellings {
		if strings.HasPrefix(sp.key, key+".") {
			return true
		}
	}
	for k := range s.unsupported {
		if strings.HasPrefix(k, key+".") {
			return true
		}
	}
	return false
}

func join(table, name string) string {
	if table == "" {
		return name
	}
	return table + "." + name
}

func flagName(key string) string { return strings.NewReplacer(".", "-", "_", "-").Replace(key) }

func envName(key string) string {
	return strings.ToUpper(strings.NewReplacer(".", "_", "-", "_").Replace(key))
}

// Change is a setting with different values in two configurations.
type Change struct {
	Key  string
	Live bool // takes effect on reload, without a restart
}

// Changes compares two configurations, in the order of the struct. Settings without effect are ignored.
func (s *Schema[T]) Changes(before, after T) []Change {
	a, b := reflect.ValueOf(&before).Elem(), reflect.ValueOf(&after).Elem()
	var out []Change
	for _, f := range s.fields {
		x, y := a.FieldByIndex(f.index).Interface(), b.FieldByIndex(f.index).Interface()
		if f.inert == "" && !reflect.DeepEqual(x, y) {
			out = append(out, Change{Key: f.Key, Live: f.live})
		}
	}
	return out
}

// Program is the name of the command.
func (s *Schema[T]) Program() string { return s.options.Program }
