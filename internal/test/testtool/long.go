//go:build long

package testtool

// Long is true under "make long", where tests run at their full length.
const Long = true
