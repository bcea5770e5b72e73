// Package demo is what "moqmesh demo" shows: a short Film, the Mesh of relays, and the Page in which a browser watches.
// The page's server passes on what a browser asks of the other programs by HTTP, so that a phone has one certificate to accept.
package demo
