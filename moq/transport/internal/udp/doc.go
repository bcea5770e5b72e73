// Package udp makes a UDP socket cheaper for a server that sends and receives many packets.
//
// Package net announces each system call to Go's scheduler, in case it blocks. In a process that
// is idle between frames this wakes the runtime's monitor thread, which then polls every 20 µs and
// hands the processor of a longer call to another thread. Package net also lets only one goroutine
// at a time send on a socket. Neither is needed for calls that cannot block.
package udp
