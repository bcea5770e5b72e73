// Command moqmesh-meter is the agent beside a relay: it reports the relay's state to the control API, carries out the
// orders in the replies, and uploads the relay's session log.
//
//	moqmesh-meter --node edge1 --api https://api.example/ --api-key-file meter.key \
//		--admin-url http://127.0.0.1:4481 --admin-key-file admin.key
package main

import "github.com/moqmesh/moqmesh/meter"

func main() { meter.Main() }
