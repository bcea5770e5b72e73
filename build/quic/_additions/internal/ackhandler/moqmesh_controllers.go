package ackhandler

import (
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go/internal/congestion"
	"github.com/quic-go/quic-go/internal/monotime"
)

// controllers makes congestion controllers from outside this module.
type controllers struct {
	make atomic.Pointer[func(packet int, rtt time.Duration) any]
	done bool // for the current path
	last atomic.Pointer[any]
}

// SetCongestionControl may be called from any goroutine.
func (h *sentPacketHandler) SetCongestionControl(newController func(packet int, rtt time.Duration) any) {
	h.controllers.make.Store(&newController)
}

// CongestionControl returns the newest controller, nil if there is none. Any goroutine may ask.
func (h *sentPacketHandler) CongestionControl() any {
	if c := h.controllers.last.Load(); c != nil {
		return *c
	}
	return nil
}

// useController gives the current path its controller, once there is something that makes it.
func (h *sentPacketHandler) useController(now monotime.Time) {
	newController := h.controllers.make.Load()
	if newController == nil {
		return
	}
	h.controllers.done = true
	made := (*newController)(congestion.PacketSize(h.congestion), h.rttStats.SmoothedRTT())
	if c, ok := made.(congestion.Controller); ok {
		h.congestion = congestion.NewExternal(c, h.rttStats, now)
		h.controllers.last.Store(&made)
	}
}
