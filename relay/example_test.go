package relay_test

import (
	"context"
	"errors"
	"fmt"
	"net/url"

	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/relay"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/token"
)

// A program with a relay of its own, which asks the program who may do what.
func Example() {
	cfg := conf.Default()
	cfg.Listen.Bind, cfg.Web.HTTP.Listen = "127.0.0.1:0", "127.0.0.1:0"
	cfg.Listen.TLS.Generate = []string{"localhost"}
	everything := token.Patterns{token.Everything}
	r, err := relay.New(cfg, relay.Options{Authorize: func(_ context.Context, r auth.Request) (auth.Grant, error) {
		q, _ := url.ParseQuery(r.Query)
		if q.Get("jwt") != "open sesame" {
			return auth.Grant{}, &auth.Refusal{Status: 401, Code: "wrong-word", Err: errors.New("wrong word")}
		}
		return auth.Grant{Root: r.Path, Publish: everything, Subscribe: everything, Subject: "ali"}, nil
	}})
	if err != nil {
		fmt.Println(err)
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	if err := r.Listen(ctx); err != nil {
		fmt.Println(err)
		return
	}
	done := make(chan error, 1)
	go func() { done <- r.Run(ctx, ctx) }()

	at := "ws://" + r.Addrs()["http"].String() + "/?jwt="
	p, err := client.Publish(ctx, at+url.QueryEscape("open sesame"), "cave", nil)
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println("admitted")
	p.Close()
	_, err = client.Publish(ctx, at+"open+wheat", "cave", nil)
	fmt.Println("refused:", client.Refused(err))
	stop()
	<-done
	// Output:
	// admitted
	// refused: true
}
