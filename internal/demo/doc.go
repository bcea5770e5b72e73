// Package demo is what "moqmesh demo" consists of: a short Film, Process, which runs the demo's programs, and the Page in
// which a browser watches.
// The page's server passes on what a browser asks of the other programs by HTTP, so that a phone has one certificate to accept.
package demo
