//go:build !race

package simlink

const detector = false // built without the race detector
