package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

// TestIngestDocument checks the manual's table of settings against the code.
func TestIngestDocument(t *testing.T) {
	var table strings.Builder
	table.WriteString("| flag, variable, key | meaning | form | default |\n|---|---|---|---|\n")
	for _, k := range schema().Keys() {
		value := ""
		if k.Default != "" {
			value = "`" + k.Default + "`"
		}
		fmt.Fprintf(&table, "| `--%s`<br>`%s`<br>`%s` | %s | %s | %s |\n", k.Flag, k.Env, k.Name, k.Help, k.Form, value)
	}
	golden.Table(t, "../../docs/ingest.md", "keys", table.String())
}

// The Helm chart refuses settings that are not in its list.
func TestChartListsEveryKey(t *testing.T) {
	var names strings.Builder
	for _, k := range schema().Keys() {
		names.WriteString(k.Name + "\n")
	}
	golden.File(t, "../../deploy/helm/moqmesh/settings/ingest.txt", names.String())
}
