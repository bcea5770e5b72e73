//go:build race

package testtool

// Race reports whether the tests are built with the race detector.
const Race = true
