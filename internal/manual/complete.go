package manual

import "strings"

// candidate is a word that a shell may insert.
type candidate struct{ word, about string }

// complete returns what may stand in place of the last word. Nothing means that the shell offers files.
func (c *Command) complete(words []string) []candidate {
	words = joined(words)
	last := len(words) - 1
	path := []*Command{c} // flags of all of these work here
	for i := 0; i < last; i++ {
		word := words[i]
		if word == "--" {
			return nil
		}
		if !strings.HasPrefix(word, "-") {
			if sub := path[len(path)-1].below(word); sub != nil {
				path = append(path, sub)
			}
			continue
		}
		if f, known := find(path, word); known && f.Value != "" {
			if i++; i == last {
				return matching(values(f, ""), words[last])
			}
		}
	}
	if name, _, inline := strings.Cut(words[last], "="); inline {
		f, _ := find(path, name)
		return matching(values(f, name+"="), words[last])
	}
	var all []candidate
	if strings.HasPrefix(words[last], "-") {
		for _, command := range path {
			for _, s := range command.Sections {
				for _, f := range s.Flags {
					all = append(all, candidate{f.Name, f.About})
				}
			}
		}
		all = append(all, candidate{"--help", "print help and exit"})
	} else {
		for _, sub := range path[len(path)-1].Commands {
			all = append(all, candidate{sub.word(), sub.Summary})
		}
	}
	return matching(all, words[last])
}

// joined undoes what bash does to "--flag=value": it passes on three words.
func joined(words []string) []string {
	var out []string
	for i, word := range words {
		switch {
		case word != "=" || i == 0 || !strings.HasPrefix(words[i-1], "--"):
			out = append(out, word)
		case i == len(words)-1:
			out = append(out, "")
		}
	}
	return out
}

func find(path []*Command, name string) (Flag, bool) {
	for i := len(path) - 1; i >= 0; i-- {
		if f, ok := path[i].flag(name); ok {
			return f, true
		}
	}
	return Flag{}, false
}

func values(f Flag, prefix string) (all []candidate) {
	for _, v := range f.Values {
		all = append(all, candidate{prefix + v, f.About})
	}
	return all
}

func matching(all []candidate, prefix string) (some []candidate) {
	for _, c := range all {
		if c.word != "" && strings.HasPrefix(c.word, prefix) {
			some = append(some, c)
		}
	}
	return some
}

// scripts ask the program itself, so they fit whichever version is installed.
var scripts = map[string]string{
	"bash": `# Completion of PROGRAM in bash, which offers files where PROGRAM knows nothing better.
_FUNCTION() {
	local IFS=$'\n'
	COMPREPLY=($("${1/#\~/$HOME}" --complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null | cut -f 1))
}
complete -o default -F _FUNCTION PROGRAM
`,
	"zsh": `#compdef PROGRAM
# Completion of PROGRAM in zsh.
_FUNCTION() {
	local line
	local -a found
	for line in ${(f)"$(${~words[1]} --complete "${(@)words[2,CURRENT]}" 2>/dev/null)"}; do
		found+=("${${line%%$'\t'*}//:/\\:}:${line#*$'\t'}")
	done
	if (( $#found )); then
		_describe PROGRAM found
	else
		_files
	fi
}
if [[ $funcstack[1] == _PROGRAM ]]; then
	_FUNCTION "$@"
else
	compdef _FUNCTION PROGRAM
fi
`,
	"fish": `# Completion of PROGRAM in fish.
function __FUNCTION_complete
	set -l words (commandline -opc)
	set -l last (commandline -ct)
	set -l found ($words[1] --complete $words[2..-1] "$last" 2>/dev/null)
	if set -q found[1]
		printf '%s\n' $found
	else
		__fish_complete_path "$last"
	end
end
complete -c PROGRAM -f -a '(__FUNCTION_complete)'
`,
}
