//go:build race

package simlink

const detector = true // built with the race detector
