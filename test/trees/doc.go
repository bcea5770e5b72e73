// Package trees compares the routes that real routing tables choose under a plan with the exact optimum.
//
// Its tests make up their prices. Its benchmarks read real ones from the folder given with -data; see bench/README.md.
package trees
