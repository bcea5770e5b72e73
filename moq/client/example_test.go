package client_test

import (
	"context"
	"fmt"
	"log"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// A publisher that greets its first viewer. Start either first.
func ExamplePublish() {
	ctx := context.Background()
	alice, err := client.Publish(ctx, "http://localhost:4443/room", "alice", nil)
	if err != nil {
		log.Fatal(err)
	}
	chat := alice.Track("chat")
	if err := chat.Wanted(ctx); err != nil {
		log.Fatal(err)
	}
	fmt.Fprint(chat, "hello")
	if err := alice.Close(); err != nil { // delivers what was written
		log.Fatal(err)
	}
}

// A viewer that prints a track until it ends.
func ExampleSubscribe() {
	opts := &client.Options{OnGap: func(_, _ string, gap client.Gap) { log.Printf("messages may be missing: %+v", gap) }}
	for frame, err := range client.Subscribe(context.Background(), "http://localhost:4443/room", "alice", "chat", opts) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("alice says %s\n", frame.Payload)
	}
}

// Several tracks over one session. With MaxAge at both ends, they lose nothing in an outage of up to a minute.
func ExampleConnect() {
	ctx := context.Background()
	room, err := client.Connect(ctx, "http://localhost:4443/room", &client.Options{MaxAge: time.Minute, Backlog: true})
	if err != nil {
		log.Fatal(err)
	}
	defer room.Close()
	var reading sync.WaitGroup
	defer reading.Wait()
	for _, name := range []string{"alice", "bob"} {
		reading.Go(func() {
			for frame, err := range room.Subscribe(ctx, name, "chat") {
				if err != nil {
					log.Print(err)
					return
				}
				fmt.Printf("%s says %s\n", name, frame.Payload)
			}
		})
	}
}

// Programs that need more control have a session of their own: what is in its origin is announced to the relay, and what the
// relay announces appears there.
func ExampleDial() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(64<<20))
	c, err := client.Dial(ctx, "http://localhost:4443/room", client.Config{Origin: origin, Role: lite.RoleSubscriber})
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		log.Print("session ended: ", c.Run(ctx))
		stop()
	}()

	b, suffix, err := client.Find(ctx, origin, "alice")
	if err != nil {
		log.Fatal(err)
	}
	for frame, err := range client.Frames(ctx, b, moq.TrackKey{Suffix: suffix, Name: "chat"}, moq.SubscribeOptions{MaxAge: 5 * time.Second}) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("alice says %s\n", frame.Payload)
	}
}
