package fastpath_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/internal/fastpath"
	"github.com/quic-go/quic-go/internal/handshake"
	"github.com/quic-go/quic-go/qlog"
	"github.com/quic-go/quic-go/qlogwriter"
)

// The kinds of streams, by their number.
const (
	whole   = iota // TrySendStream
	shared         // several calls of TryWriteShared
	inFlow         // the same in a flow
	written        // Write
	reset          // by the sender, after its header
	stopped        // by the receiver
	kinds
)

const (
	streams    = 20 * kinds
	writers    = 2
	headerSize = 2
	keyLife    = 100 // packets
)

// content returns the bytes of a stream, which begin with its number.
func content(n int) []byte {
	random := rand.NewChaCha8([32]byte{byte(n)})
	size := rand.New(random).IntN(60_000)
	if n%kinds == whole {
		size %= 1400
	}
	b := make([]byte, headerSize+size)
	_, _ = random.Read(b)
	binary.BigEndian.PutUint16(b, uint16(n))
	return b
}

func send(ctx context.Context, c *quic.Conn, n int) error {
	data := content(n)
	if n%kinds == whole {
		c.Hold()
		queued := c.TrySendStream(data[:headerSize], data[headerSize:], 3)
		c.Flush()
		if queued {
			return nil
		}
	}
	s, err := c.OpenUniStreamSync(ctx)
	if err != nil {
		return err
	}
	switch n % kinds {
	case whole, written:
		_, err = s.Write(data)
	case inFlow:
		s.SetFlow(uint64(n%4 + 1))
		err = share(ctx, c, s, data)
	case shared:
		err = share(ctx, c, s, data)
	case stopped:
		_ = share(ctx, c, s, data) // it fails if the receiver is quick enough
		_ = s.Close()
		return nil
	case reset:
		if _, err := s.Write(data[:headerSize]); err != nil {
			return err
		}
		s.SetReliableBoundary()
		defer s.CancelWrite(1)
		return share(ctx, c, s, data[headerSize:])
	}
	return errors.Join(err, s.Close())
}

// share writes as a relay does: a piece at a time without a copy, or with Write if credit is lacking.
func share(ctx context.Context, c *quic.Conn, s *quic.SendStream, data []byte) error {
	for len(data) > 0 {
		piece := data[:min(len(data), 25_000)]
		data = data[len(piece):]
		sent := make(chan struct{})
		c.Hold()
		err := s.TryWriteShared(piece, func() { close(sent) })
		s.SetPriority(int8(len(data)%8), true)
		c.Flush()
		if err != nil {
			if _, err := s.Write(piece); err != nil {
				return err
			}
			continue
		}
		select {
		case <-sent:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// receive reads a stream, and returns its number if its bytes are right.
func receive(s *quic.ReceiveStream) (n int, err error) {
	head := make([]byte, headerSize)
	if _, err := io.ReadFull(s, head); err != nil {
		return 0, fmt.Errorf("header of stream %d: %w", s.StreamID(), err)
	}
	n = int(binary.BigEndian.Uint16(head))
	if n%kinds == stopped {
		s.CancelRead(2)
		return n, nil
	}
	got, err := io.ReadAll(s)
	want := content(n)[headerSize:]
	if _, wasReset := errors.AsType[*quic.StreamError](err); wasReset && n%kinds == reset {
		want, err = want[:min(len(got), len(want))], nil
	}
	if err == nil && !bytes.Equal(got, want) {
		err = fmt.Errorf("stream %d has other bytes than were sent: %d, for %d", n, len(got), len(want))
	}
	return n, err
}

// transfer sends count streams, and a datagram after each tenth, and checks what arrives.
func transfer(ctx context.Context, t testing.TB, from, to *quic.Conn, count int) {
	var all sync.WaitGroup
	for w := range writers {
		all.Go(func() {
			for n := w * count / writers; n < (w+1)*count/writers; n++ {
				err := send(ctx, from, n)
				if err == nil && n%10 == 0 {
					err = from.SendDatagram([]byte{byte(n)})
				}
				if err != nil {
					t.Errorf("sending stream %d: %v", n, err)
					return
				}
			}
		})
	}
	var arrived sync.Map
	for range count {
		s, err := to.AcceptUniStream(ctx)
		if err != nil {
			t.Errorf("a stream is missing: %v", err)
			break
		}
		all.Go(func() {
			n, err := receive(s)
			if _, twice := arrived.LoadOrStore(n, true); err != nil || twice {
				t.Errorf("stream %d: arrived twice: %v, error: %v", n, twice, err)
			}
		})
	}
	all.Wait()
}

// checkDatagrams fails if a datagram has arrived twice. They have no offset, so only duplicate detection prevents that.
func checkDatagrams(t *testing.T, c *quic.Conn) {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	for seen := map[byte]bool{}; ; {
		b, err := c.ReceiveDatagram(ended) // returns what is queued first
		if err != nil {
			return
		}
		if seen[b[0]] {
			t.Errorf("datagram %d arrived twice", b[0])
		}
		seen[b[0]] = true
	}
}

// keyWatcher counts how often the peer of a connection has changed its key.
type keyWatcher struct{ updates atomic.Int64 }

func (w *keyWatcher) AddProducer() qlogwriter.Recorder { return w }
func (w *keyWatcher) SupportsSchemas(string) bool      { return true }
func (w *keyWatcher) Close() error                     { return nil }

func (w *keyWatcher) RecordEvent(e qlogwriter.Event) {
	if update, ok := e.(qlog.KeyUpdated); ok && update.Trigger == qlog.KeyUpdateRemote && update.KeyType == qlog.KeyTypeServer1RTT {
		w.updates.Add(1)
	}
}

type scenario struct {
	fates  func(n, size int) fate
	config quic.Config
	rekey  bool
	exit   string // a reason for which the fast path has to be left
}

func oneIn(n int, f fate) func(int, int) fate {
	random := rand.New(rand.NewPCG(uint64(n), uint64(f)))
	return func(int, int) fate {
		if random.IntN(n) == 0 {
			return f
		}
		return arrives
	}
}

// when applies a fate to the packets that meet a condition.
func when(f fate, condition func(n, size int) bool) func(int, int) fate {
	return func(n, size int) fate {
		if condition(n, size) {
			return f
		}
		return arrives
	}
}

// outages loses everything for a tenth of a second, after each thousand packets.
func outages() func(int, int) fate {
	var end time.Time
	return when(lost, func(n, _ int) bool {
		if n%1000 == 0 {
			end = time.Now().Add(100 * time.Millisecond)
		}
		return time.Now().Before(end)
	})
}

var scenarios = map[string]scenario{
	"clean":       {},
	"loss":        {fates: oneIn(20, lost), exit: "recovery"},
	"outages":     {fates: outages()},
	"reordering":  {fates: oneIn(15, overtaken)},
	"duplicates":  {fates: oneIn(2, doubled)},
	"key updates": {fates: oneIn(200, lost), rekey: true},
	"migration":   {fates: when(rebinds, func(n, _ int) bool { return n == 700 || n == 2000 }), exit: "path"},
	"smaller MTU": {fates: when(lost, func(n, size int) bool { return n > 1500 && size > 1250 })},
	"little credit": {fates: oneIn(100, lost), exit: "control", config: quic.Config{
		InitialStreamReceiveWindow: 30_000, MaxStreamReceiveWindow: 30_000, MaxIncomingUniStreams: 3,
		InitialConnectionReceiveWindow: 40_000, MaxConnectionReceiveWindow: 40_000,
	}},
}

// TestTransfer: every byte arrives once, and congestion control is obeyed, on each path and in each way.
func TestTransfer(t *testing.T) {
	for name, s := range scenarios {
		for _, way := range []string{"on", "off", "random"} {
			t.Run(name+"/"+way, func(t *testing.T) { s.run(t, way) })
		}
	}
}

func (s scenario) run(t *testing.T, way string) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	fastpath.SetRandom(way == "random")
	var keys keyWatcher
	if s.rekey {
		defer handshake.SetKeyUpdateInterval(keyLife)()
		s.config.Tracer = func(context.Context, bool, quic.ConnectionID) qlogwriter.Trace { return &keys }
	}
	before := totals()
	server, client, path := connect(ctx, t, &s.config)
	defer context.AfterFunc(ctx, func() { _ = client.CloseWithError(1, "too late") })()
	server.SetCongestionControl(func(int, time.Duration) any { return &strictController{t: t} })
	if way != "off" {
		server.UseFastPath()
		client.UseFastPath()
	}
	path.setFates(s.fates)
	defer path.setFates(nil) // late packets must not use the scenario's random source, which the next subtest shares

	transfer(ctx, t, server, client, streams)
	checkDatagrams(t, client)
	check(t, errors.Join(context.Cause(server.Context()), server.CloseWithError(0, ""), client.CloseWithError(0, "")))

	packets := server.ConnectionStats().PacketsSent
	if updates := uint64(keys.updates.Load()); s.rekey && updates < packets/keyLife/4 {
		t.Errorf("%d packets were sent with %d keys, each of which is good for %d", packets, updates, keyLife)
	}
	counts := totals()
	for name := range counts {
		counts[name] -= before[name]
	}
	switch {
	case way == "off" && counts["sent"]+counts["received"] > 0,
		way != "off" && (counts["sent"] < packets/2 || counts["received"] == 0),
		way == "on" && s.fates == nil && counts["acknowledged"] == 0,
		way == "on" && s.exit != "" && counts[s.exit] == 0,
		(way == "random") != (counts["forced"] > 0):
		t.Errorf("%d packets, and the fast path counts %v", packets, counts)
	}
}

// FuzzReceive: the goroutine that reads the socket survives any packet with the id of a connection, which goes on working.
func FuzzReceive(f *testing.F) {
	for _, size := range []int{0, 1, 19, 20, 21, 40, 1400} {
		f.Add(byte(0x40), bytes.Repeat([]byte{0xa5}, size), false)
		f.Add(byte(0x7f), bytes.Repeat([]byte{1}, size), true)
	}
	fastpath.SetRandom(false)
	server, client, path := connect(f.Context(), f, new(quic.Config))
	server.UseFastPath()
	f.Fuzz(func(t *testing.T, first byte, rest []byte, mangleReal bool) {
		const idLength = 4 // quic-go's default
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		transfer(ctx, t, server, client, writers)
		packet := bytes.Clone(*path.lastUp.Load())
		if mangleReal {
			for i := range min(len(rest), len(packet)-1-idLength) {
				packet[1+idLength+i] ^= rest[i]
			}
		} else {
			packet = append(packet[:1+idLength], rest[:min(len(rest), 1400)]...)
			packet[0] = first
		}
		_, err := path.back.Load().WriteTo(packet, path.server)
		check(t, err)
		transfer(ctx, t, server, client, writers)
	})
}
