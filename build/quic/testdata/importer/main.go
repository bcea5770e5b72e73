// This program stands in another module. It says what the library has in its build.
package main

import (
	"fmt"
	"runtime/debug"
	"strings"

	"github.com/moqmesh/moqmesh/moq/transport"
)

func main() {
	info, _ := debug.ReadBuildInfo()
	fmt.Printf("additions %v, MTU discovery %v, godebug %v\n", transport.DelayBased(), !transport.DefaultQUIC().DisablePathMTUDiscovery,
		strings.Contains(info.String(), "panicnil=1"))
}
