package udp

import (
	"slices"
	"testing"
)

// TestCoalescedPackets: packets that were sent in one call are handed out one by one, with their sender. They arrive in
// one datagram, unless the socket is in a group.
func TestCoalescedPackets(t *testing.T) {
	for name, datagrams := range map[string]int{"alone": 4, "in a group": 7} {
		t.Run(name, func(t *testing.T) {
			server, a, b := direct(t, "udp4", "127.0.0.1:0"), listen(t, "udp4", "127.0.0.1:0"), listen(t, "udp4", "127.0.0.1:0")
			if name != "alone" {
				group, err := Group(server.UDPConn, 2) // packets as short as these go to the first socket
				if err != nil {
					t.Fatal(err)
				}
				defer group[1].Close()
			}
			senders := map[string]string{address(a).String(): "a:", address(b).String(): "b:"}
			read := func() string {
				ms := messages(1)
				if _, err := server.ReadBatch(ms, 0); err != nil {
					t.Fatal(err)
				}
				return senders[ms[0].Addr.String()] + string(ms[0].Buffers[0][:ms[0].N])
			}
			sent := func(_, _ int, err error) {
				if err != nil {
					t.Fatal(err)
				}
			}
			sent(a.WriteMsgUDP([]byte("0"), nil, address(server)))
			read()
			sent(a.WriteMsgUDP([]byte("123"), segments(1), address(server)))
			sent(b.WriteMsgUDP(nil, nil, address(server)))
			sent(b.WriteMsgUDP([]byte("445"), segments(2), address(server)))
			sent(a.WriteMsgUDP([]byte("666"), nil, address(server)))
			want, seen := []string{"a:1", "a:2", "a:3", "b:", "b:44", "b:5", "a:666"}, 0
			var got []string
			for range want {
				if got = append(got, read()); len(server.in.rest) == 0 {
					seen++
				}
			}
			if !slices.Equal(got, want) || seen != datagrams {
				t.Errorf("read %q in %d datagrams, want %q in %d", got, seen, want, datagrams)
			}
		})
	}
}
