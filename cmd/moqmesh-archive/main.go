// Command moqmesh-archive records broadcasts, replays them through the relays, cuts clips and restreams.
//
//	moqmesh-archive --connect https://relay.example/ --connect-token-file cluster.jwt --folder /var/lib/moqmesh/archive --record '**'
package main

import "github.com/moqmesh/moqmesh/archive"

func main() { archive.Main() }
