// Command moqmesh-ingest takes broadcasts from encoders and cameras, and publishes them at a relay.
//
//	moqmesh-ingest --connect https://relay.example/ --rtmp :1935 --srt :8890 --whip :8889
package main

import "github.com/moqmesh/moqmesh/ingest"

func main() { ingest.Main() }
