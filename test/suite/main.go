// Command report reads the output of "go test -json". It prints a line for each package and the output of failed tests,
// then what was skipped and how to get it, and the counts. It exits with status 1 if a test failed or none ran.
package main

import (
	"flag"
	"fmt"
	"os"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func main() {
	r := report{out: os.Stdout, strict: testtool.Strict()}
	flag.BoolVar(&r.verbose, "v", false, "print the output of every test")
	flag.Parse()
	if err := r.read(os.Stdin); err != nil {
		fmt.Fprintln(os.Stderr, "report:", err)
		os.Exit(1)
	}
	if !r.summarize() {
		os.Exit(1)
	}
}
