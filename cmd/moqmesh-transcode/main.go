// Command moqmesh-transcode makes smaller renditions of live broadcasts, and AAC from Opus, while viewers want them.
//
//	moqmesh-transcode --connect https://relay.example/ --connect-token-file cluster.jwt --transcode 'live/**'
package main

import "github.com/moqmesh/moqmesh/transcode"

func main() { transcode.Main() }
