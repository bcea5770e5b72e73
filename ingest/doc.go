// Package ingest takes broadcasts from encoders and cameras, over RTMP, SRT and WebRTC, and publishes them at a relay.
//
// A stream key is a name and a right: "cam?token=…" publishes the broadcast cam with that token, and the relay decides whether
// the token allows it. A key "sk_…" of a control API is exchanged there for both. An encoder that loses its connection keeps its
// viewers if it is back within [ReconnectWindow].
package ingest
