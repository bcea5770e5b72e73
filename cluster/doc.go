// Package cluster connects a relay to its peers: those in the configuration, in a peer list, and those that announce
// themselves. It keeps each session up, applies changes without losing a group, and reports the status of every link.
//
// Start from [New] and [Cluster.Run]. The caller provides the function that opens sessions: see [Dial] and
// [DialClient]. Package peers holds the rules for how peers are written and which settings apply. This package sets the
// cost of links, but does not choose routes.
//
// Run owns the set of peers. Each link has one goroutine, which owns its sessions. Methods that report status are safe
// for concurrent use.
package cluster
