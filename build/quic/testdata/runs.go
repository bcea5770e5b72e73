package quic

// The test adds this file to its copy of quic-go. It checks rules of shared_runs.go that a connection does not show reliably.

import (
	"context"

	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/utils"
	"github.com/quic-go/quic-go/internal/wire"
)

type idleSender struct{ streamSender }

func (idleSender) onHasStreamRetransmission(protocol.StreamID, *SendStream) {}

// runFixture returns a packer in the middle of a batch, with one stream that has shared data.
func runFixture() (*packetPacker, *framer, *SendStream) {
	s := newSendStream(context.Background(), 2, idleSender{}, nil)
	s.nextFrame, s.shared = &wire.StreamFrame{StreamID: 2, Data: make([]byte, 10_000)}, func() {}
	f := newFramer(nil, &connIDManager{}, &connIDGenerator{})
	f.AddActiveStream(2, s)
	return &packetPacker{framer: f, datagramQueue: newDatagramQueue(func() {}, utils.DefaultLogger, nil), run: sharedRun{inBatch: true}}, f, s
}

// RunFaults lists the rules that runs break.
func RunFaults() (faults []string) {
	other := newSendStream(context.Background(), 6, idleSender{}, nil)
	for name, wait := range map[string]func(*packetPacker, *framer){
		"another stream": func(_ *packetPacker, f *framer) { f.AddActiveStream(6, other) },
		"lost data":      func(_ *packetPacker, f *framer) { f.AddStreamWithRetransmission(6, other) },
		"a datagram":     func(p *packetPacker, _ *framer) { p.datagramQueue.Add(&wire.DatagramFrame{Data: []byte{1}}) },
	} {
		for range 64 { // the streams are in a map, whose order varies
			p, f, _ := runFixture()
			wait(p, f)
			if _, ok := p.continueRun(1200, protocol.Version1); ok {
				faults = append(faults, "a run overtakes "+name)
				break
			}
		}
	}
	p, _, s := runFixture()
	pl, ok := p.continueRun(1200, protocol.Version1)
	if !ok {
		return append(faults, "a stream that is alone gets no run")
	}
	sent := pl.streamFrames[0]
	sent.Handler.OnLost(sent.Frame)
	if again := s.retransmissionQueue[0]; again == sent.Frame || again.Offset != 0 || again.DataLen() != sent.Frame.DataLen() {
		faults = append(faults, "a lost frame is not sent again as a copy")
	}
	p.framer = newFramer(nil, &connIDManager{}, &connIDGenerator{})
	if p.continueRun(1200, protocol.Version1); p.run.slots != nil {
		faults = append(faults, "an idle connection keeps the data of a run")
	}
	return faults
}
