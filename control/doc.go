// Package control is the control API: agents beside relays report to it, viewers get a token and a list of relays,
// accounts manage their streams, and operators see the state of the fleet.
//
// [New] prepares a [Server] from a configuration, [Server.Listen] binds, [Server.Run] serves until its context ends.
// Handlers are in the files named after their subject; api.go lists every call, and handlers.go what each group of
// them depends on. The limits of accounts are in internal/limits.
//
// What agents and viewers need most is answered from memory: the state of the relays (internal/tracker), and the
// documents for agents (internal/agentdocs), which are read again when their revision in the store has changed.
// Heartbeats, lists and status therefore keep working while the store is down; calls that would change it answer 503.
package control
