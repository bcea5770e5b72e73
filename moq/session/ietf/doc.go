// Package ietf implements MoQ Transport, drafts 14 to 22, over a [core.Conn], as package
// moqlite does for moq-lite. Both share an [moq.Origin], so viewers and publishers can use
// different protocols. Start with [Handshake] and [Session.Run].
//
// All messages about a request, in both directions, are an exchange. From draft 17 on each has
// its own stream; before, all share the control stream. Only these two files differ:
//
//	Session ── requests ──┬─ streams   17 and later: a stream for each
//	                      └─ control   up to 16: one for all
//
// Types and files by request, and by who sends it:
//
//	               the peer                            we
//	SUBSCRIBE      subscription, subscribe.go          pull, pull.go; what arrives: subgroup.go, datagram.go
//	FETCH          fetchReply, fetch.go, fetchreply.go fetching, fetching.go
//	announcements  learnt, discover.go                 offer, offer.go and announce.go
//	PUBLISH        offered, publish.go                 trackWatch, tracks.go: where the peer asks for tracks
//
// A broadcast is a namespace, and a group from moq-lite is one subgroup with an object for each frame. Package moqt
// knows how each draft encodes messages.
package ietf
