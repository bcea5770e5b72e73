package manual

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

var program = Command{
	Name: "tool", Summary: "do things", Synopsis: "COMMAND",
	Sections: []Section{{Title: "Options", Flags: []Flag{{Name: "--level", Value: "LEVEL", About: "how much", Values: []string{"error", "warn"}}}}},
	Commands: []Command{
		{Name: "tool token", Summary: "make tokens", Commands: []Command{
			{Name: "tool token sign", Summary: "sign one", Synopsis: "[flags]", About: "Signs.\n\n  like this\n",
				Sections: []Section{{Flags: []Flag{{Name: "--key", Value: "FILE", About: ".dot 'n' \\ dash-es"}, {Name: "--once", About: "only now"}}}}},
			{Name: "tool token show", Summary: "show one"},
		}},
		{Name: "tool test", Summary: "test: it"},
	},
}

func TestComplete(t *testing.T) {
	for line, want := range map[string]string{
		"":                        "token test",
		"t":                       "token test",
		"token ":                  "sign show",
		"token s":                 "sign show",
		"token sign --":           "--level --key --once --help",
		"token sign --o":          "--once",
		"--level ":                "error warn",
		"--level w":               "warn",
		"--level=w":               "--level=warn",
		"--level = w":             "warn", // bash
		"--level =":               "error warn",
		"--level error tok":       "token",
		"token sign --key ":       "", // files
		"token sign --key token ": "",
		"token sign -- --":        "",
		"unknown --lev":           "--level",
	} {
		var got []string
		for _, c := range program.complete(strings.Split(line, " ")) {
			got = append(got, c.word)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("complete %q = %q, want %q", line, got, want)
		}
	}
}

// The scripts ask the program and pass on what it says; without an answer they offer files.
func TestShells(t *testing.T) {
	dir := t.TempDir()
	tool := "#!/bin/sh\n[ \"$1\" = --complete ] || exit 1\nshift\ncase \"$*\" in 'token ') printf 'sign\\tsign one\\nshow\\tsay: it\\n';; esac\n"
	if err := os.WriteFile(filepath.Join(dir, "tool"), []byte(tool), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "key.jwk"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for shell, ask := range map[string]string{
		"bash": `. ./script; COMP_WORDS=(./tool token ''); COMP_CWORD=2; _tool ./tool; echo "${COMPREPLY[@]}"; complete -p tool`,
		"zsh": `compdef() { true }; . ./script; _describe() { print -l "${(@P)2}" }; _files() { print files }
			words=(./tool token ''); CURRENT=3; _tool; words=(./tool token x); _tool`,
		"fish": `set -x PATH $PWD $PATH; source ./script; complete -C 'tool token '; complete -C 'tool token k'`,
	} {
		t.Run(shell, func(t *testing.T) {
			path := testtool.Find(t, shell, "apt-get install "+shell)
			script, ok := Answer([]string{"--completion", shell}, "", func() Command { return program })
			if !ok {
				t.Fatal("no script")
			}
			if err := os.WriteFile(filepath.Join(dir, "script"), []byte(script), 0o600); err != nil {
				t.Fatal(err)
			}
			cmd := exec.CommandContext(t.Context(), path, "-c", ask)
			cmd.Dir, cmd.Env = dir, append(os.Environ(), "HOME="+dir)
			out, err := cmd.CombinedOutput()
			want := map[string]string{
				"bash": "sign show\ncomplete -o default -F _tool tool\n",
				"zsh":  "sign:sign one\nshow:say: it\nfiles\n",
				"fish": "show\tsay: it\nsign\tsign one\nkey.jwk\n",
			}[shell]
			if err != nil || string(out) != want {
				t.Errorf("%s: %v\n%s\nwant\n%s", shell, err, out, want)
			}
		})
	}
}

func TestPage(t *testing.T) {
	page := program.Page("v1.2.3")
	for _, want := range []string{
		".TH TOOL 1 \"\" \"moqmesh v1.2.3\"\n", "tool \\- do things\n", ".SS tool token sign [flags]\nSigns.\n",
		".nf\n  like this\n.fi\n", "\n.B \\-\\-key \\fIFILE\\fR\n\\&.dot \\(aqn\\(aq \\e dash\\-es\n", ".SS tool test\nTest: it.\n",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("no %q in\n%s", want, page)
		}
	}
	if strings.Contains(page, "\n\n") {
		t.Errorf("empty lines, which readers of man pages warn of:\n%s", page)
	}
}

func TestAnswer(t *testing.T) {
	for _, args := range [][]string{nil, {"--help"}, {"--man", "x"}, {"--completion"}, {"--completion", "tcsh"}, {"x", "--man"}} {
		if text, ok := Answer(args, "", func() Command { return program }); ok {
			t.Errorf("Answer(%q) = %q", args, text)
		}
	}
}
