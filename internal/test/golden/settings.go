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
	var table, names strings.Builder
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
		names.WriteString(k.Name + "\n")
	}
	Table(t, document, "keys", table.String())
	File(t, chartList, names.String())
}
