package main

import (
	"context"
	"encoding/base64"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// TestLoopKeepsPace: however often a file is repeated, its timestamps advance with the clock.
func TestLoopKeepsPace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		announced := make(chan struct{})
		f := &film{ctx: ctx, b: moq.NewBroadcast(moq.NewCache(0), nil), announce: func() { close(announced) }, meter: new(meter)}
		in, began := demo.Film(), time.Now()
		go f.reel(in, in)
		<-announced
		var ahead []time.Duration // of each key frame
		for frame, err := range client.Frames(ctx, f.b, moq.TrackKey{Name: "video"}, moq.SubscribeOptions{MaxAge: time.Minute}) {
			if err == nil && frame.Index == 0 {
				ahead = append(ahead, time.Duration(frame.Timestamp)*time.Second/time.Duration(frame.Timescale)-time.Since(began))
			}
		}
		if len(ahead) < 30 || (ahead[len(ahead)-1]-ahead[1]).Abs() > time.Millisecond {
			t.Errorf("key frames are ahead of the clock by %v, want the same for all", ahead)
		}
	})
}

func FuzzPublishClaims(f *testing.F) {
	f.Add(`{"root":"room","publish":["cam/**"]}`)
	f.Add(`{"put":"cam"}`)
	f.Fuzz(func(_ *testing.T, payload string) {
		publishClaims(payload)
		publishClaims("e30." + base64.RawURLEncoding.EncodeToString([]byte(payload)) + ".")
	})
}
