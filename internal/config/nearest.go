package config

import (
	"cmp"
	"slices"
	"strings"
)

// nearest returns the known name that was probably meant, "" = none is similar. A letter in the wrong case counts as
// half an edit.
func nearest(name string, known []string) string {
	best, bestCost := "", 2*max(2, len(name)/4)+1
	for _, k := range known {
		if c := edits(name, k); c < bestCost {
			best, bestCost = k, c
		}
	}
	return best
}

// sameLast returns the only known name with the same last part: the right key in another table.
func sameLast(name string, known []string) string {
	last := name[strings.LastIndexByte(name, '.')+1:]
	found := ""
	for _, k := range known {
		if k[strings.LastIndexByte(k, '.')+1:] == last {
			if found != "" {
				return ""
			}
			found = k
		}
	}
	return found
}

// edits returns twice the edit distance.
func edits(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = 2 * j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = 2 * (i + 1)
		for j := range len(b) {
			change := diagonal + substitution(a[i], b[j])
			diagonal = row[j+1]
			row[j+1] = min(change, row[j]+2, row[j+1]+2)
		}
	}
	return row[len(b)]
}

func substitution(a, b byte) int {
	switch {
	case a == b:
		return 0
	case a|0x20 == b|0x20:
		return 1
	}
	return 2
}

// Meant returns a hint for an unknown name, "" = none is similar.
func Meant(name string, known []string) string {
	guess := nearest(name, known)
	if guess == "" || edits(name, guess) > 2 { // one wrong letter is likelier than a wrong table
		guess = cmp.Or(sameLast(name, known), guess)
	}
	if guess == "" {
		return ""
	}
	return "; did you mean " + guess + "?"
}

// Strays returns the variables in environ (see [os.Environ]) that are not settings, but resemble one. Others may belong
// to other programs.
func (s *Schema[T]) Strays(environ []string) (found Problems) {
	prefix, known := s.options.Prefix, []string{}
	for _, sp := range s.spellings {
		if name, ok := strings.CutPrefix(sp.env, prefix); ok {
			known = append(known, name)
		}
	}
	for _, variable := range environ {
		full, _, _ := strings.Cut(variable, "=")
		name, ours := strings.CutPrefix(full, prefix)
		if !ours || slices.Contains(known, name) || len(name) < 5 {
			continue
		}
		if near := nearest(name, known); near != "" {
			found = append(found, Problem{Origin: Origin{Source: Env, Name: full}, Text: "unknown variable; did you mean " + prefix + near + "?"})
		}
	}
	return found
}
