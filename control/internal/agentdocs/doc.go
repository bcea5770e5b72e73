// Package agentdocs makes the documents that agents write for their relays, the scope file and the routes, from a
// Snapshot of the store, and decides which agent is sent which.
package agentdocs
