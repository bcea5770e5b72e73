package conf

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/test/golden"
)

func TestHelp(t *testing.T) {
	golden.File(t, "testdata/help.txt", schema().Help())
}

func TestConfigurationDocument(t *testing.T) {
	golden.Table(t, "../../docs/reference/configuration.md", "keys", keyTable())
}

func keyTable() string {
	var b strings.Builder
	b.WriteString("| key, flag, variable | meaning | form | default |\n|---|---|---|---|\n")
	for _, k := range Keys() {
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", names(k), meaning(k), cell(k.Form), cell(code(k.Default)))
	}
	return b.String()
}

func names(k config.Key) string {
	if k.Flag == "" {
		return code(k.Name)
	}
	return fmt.Sprintf("%s<br>%s<br>%s", code(k.Name), code("--"+k.Flag), code(k.Env))
}

func meaning(k config.Key) string {
	text := cell(k.Help)
	if k.Live {
		text += " *(live)*"
	}
	if len(k.Old) > 0 {
		text += "<br>formerly " + code(strings.Join(k.Old, "`, `"))
	}
	return text
}

func code(s string) string {
	if s == "" {
		return ""
	}
	return "`" + s + "`"
}

// cell keeps a text from ending its table cell or being read as emphasis.
func cell(s string) string {
	if strings.HasPrefix(s, "`") {
		return s
	}
	return strings.NewReplacer("|", `\|`, "*", `\*`, "<", "&lt;").Replace(s)
}

// Every setting must tell a reader what it is for.
func TestEveryKeyHasHelp(t *testing.T) {
	for _, k := range Keys() {
		if k.Help == "" || strings.HasSuffix(k.Help, ".") {
			t.Errorf("%s: help %q, want a clause without a full stop", k.Name, k.Help)
		}
	}
}

// The Helm chart refuses settings that are not in its list.
func TestChartListsEveryKey(t *testing.T) {
	golden.ChartList(t, Keys(), "../../deploy/helm/moqmesh/settings/relay.txt")
}
