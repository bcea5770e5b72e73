package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
)

func TestAgentDocument(t *testing.T) {
	var table strings.Builder
	table.WriteString("| flag, variable, key | meaning | form |\n|---|---|---|\n")
	for _, k := range schema().Keys() {
		fmt.Fprintf(&table, "| `--%s`<br>`%s`<br>`%s` | %s | %s |\n", k.Flag, k.Env, k.Name, k.Help, k.Form)
	}
	golden.Table(t, "../../docs/agent.md", "keys", table.String())
}

// The Helm chart refuses settings that are not in its list.
func TestChartListsEveryKey(t *testing.T) {
	var names strings.Builder
	for _, k := range schema().Keys() {
		names.WriteString(k.Name + "\n")
	}
	golden.File(t, "../../deploy/helm/moqmesh/settings/agent.txt", names.String())
}
