// Command moqmesh-hls serves the live and recorded broadcasts of a relay as HLS and Low-Latency HLS.
//
//	moqmesh-hls --connect https://relay.example/ --connect-token-file cluster.jwt --listen :8888 --auth-key key.jwk
package main

import "github.com/moqmesh/moqmesh/hls"

func main() { hls.Main() }
