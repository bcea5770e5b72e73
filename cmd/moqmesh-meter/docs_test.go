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
