// Package meter is the agent beside a relay. It reports the state of the relay to the control API and carries out the
// orders in the replies: it closes sessions, writes the scope file, and keeps the API's routes in the coordinator file.
// It also uploads the relay's session log as usage records. It listens on no port.
//
// Start from [Config], [New] and [Meter.Run]. These tasks run in separate goroutines and do not wait for each other, so
// that a slow disk does not delay a heartbeat:
//
//	watch   polls the admin port and the kernel, and keeps the latest observation
//	beat    one for each API: sends the observation and takes orders
//	apply   carries out the orders and retries until they are done
//	prober  measures the round trips to the relays that an API names
//	usage   reads the session log and uploads it
//
// The logic is in types without IO (gauge, beatBuilder, orders, tail), to which the time is passed.
package meter
