package golden

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/config"
)

// Settings compares the table "keys" of a document, and the Helm chart's list of keys, with a program's settings.
func Settings(t *testing.T, keys []config.Key, document, chartList string) {
	t.Helper()
	var table strings.Builder
	table.WriteString("| flag, variable, key | meaning | form | default |\n|---|---|---|---|\n")
	for _, k := range keys {
		value, help := "", k.Help
		if k.Default != "" {
			value = "`" + k.Default + "`"
		}
		if k.Live {
			help += " *(live)*"
		}
		fmt.Fprintf(&table, "| `--%s`<br>`%s`<br>`%s` | %s | %s | %s |\n", k.Flag, k.Env, k.Name, help, k.Form, value)
	}
	Table(t, document, "keys", table.String())
	ChartList(t, keys, chartList)
}

// ChartList checks the list by which the Helm chart refuses unknown settings. Each line has a key, and then its earlier name.
func ChartList(t *testing.T, keys []config.Key, file string) {
	t.Helper()
	var names strings.Builder
	for _, k := range keys {
		names.WriteString(strings.TrimSpace(k.Name+" "+k.Was) + "\n")
	}
	File(t, file, names.String())
}
