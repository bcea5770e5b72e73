// Package tracker holds the state of the relays and of the sessions on them, behind one lock.
//
// It calls nobody: methods that raise alerts return them, and the caller passes them on.
package tracker
