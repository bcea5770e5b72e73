// This program uses the client that openapi-generator makes. Its arguments are the URL of an API and an operator's key.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"time"

	api "program/client"
)

func main() {
	log.SetFlags(log.Lshortfile)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	cfg := api.NewConfiguration()
	cfg.Servers = api.ServerConfigurations{{URL: os.Args[1]}}
	c := api.NewAPIClient(cfg)
	operator := context.WithValue(ctx, api.ContextAccessToken, os.Args[2])

	limits := api.NewAccountBody{OverLimit: api.PtrString("warn"), MaxStreams: *api.NewNullableInt64(api.PtrInt64(3))}
	limits.SetMaxMonthBytes(5e12)
	account := must(c.AccountsAPI.AddAccount(operator).NewAccountBody(limits).Execute())
	own := context.WithValue(ctx, api.ContextAccessToken, account.Key)

	stream := streams(own, c)
	tokens(own, c, stream)
	webhook(own, c)
	reports(operator, c, account.Scope, stream)

	unknown, ok := account.AdditionalProperties["added_later"]
	if !ok {
		unknown = "-"
	}
	fmt.Println(account.GetOverLimit(), unknown)
}

// streams retries, runs into errors, and pages. It returns the id of a stream.
func streams(ctx context.Context, c *api.APIClient) string {
	add := func(name, key string) (*api.Stream, *http.Response, error) {
		body := api.NewStreamBody{Namespace: name, WithKey: api.PtrBool(true)}
		return c.StreamsAPI.AddStream(ctx).IdempotencyKey(key).NewStreamBody(body).Execute()
	}
	key := rand.Text()
	first, again := must(add("a", key)), must(add("a", key))
	expect(first.GetKey() != "" && again.GetKey() == first.GetKey(), "a retry gets the stream key")
	expect(code(add("b", key)) == "idempotency_key_reused", "a key is for one request")
	expect(code(add("a", rand.Text())) == "exists", "a name is taken")
	must(add("b", rand.Text()))
	must(add("c", rand.Text()))
	expect(code(add("d", rand.Text())) == "limit", "the account is full")

	page := must(c.StreamsAPI.ListStreams(ctx).Limit(2).Execute())
	rest := must(c.StreamsAPI.ListStreams(ctx).Limit(2).After(page.GetNext()).Execute())
	expect(len(page.Streams) == 2 && len(rest.Streams) == 1 && !rest.HasNext(), "two pages have all streams")
	named := must(c.StreamsAPI.ListStreams(ctx).Namespace("a").Execute()).Streams
	expect(len(named) == 1 && named[0].Id == first.Id, "a stream is found by its name")
	return first.Id
}

func tokens(ctx context.Context, c *api.APIClient, stream string) {
	oneSeat := api.StreamChangeBody{Seats: *api.NewNullableInt64(api.PtrInt64(1))}
	must(c.StreamsAPI.ChangeStream(ctx, stream).StreamChangeBody(oneSeat).Execute())
	publisher := c.TokensAPI.PublisherToken(ctx).PublisherRequestBody(api.PublisherRequestBody{Stream: stream})
	expect(must(publisher.Execute()).Token != "", "a publisher gets a token")
	viewer := c.TokensAPI.ViewerToken(ctx).ViewerRequestBody(api.ViewerRequestBody{Stream: stream})
	expect(must(viewer.Execute()).Token != "", "a viewer gets a token")

	// The client knows only one type of success for each call, so a 202 comes with an error.
	_, response, _ := viewer.Execute()
	var waiting api.Waiting
	expect(response.StatusCode == 202 && json.NewDecoder(response.Body).Decode(&waiting) == nil, "the next one waits")
	expect(waiting.Position == 1, "as the first in the queue")
}

func webhook(ctx context.Context, c *api.APIClient) {
	events := make(chan api.WebhookEvent, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var event api.WebhookEvent
		if err := json.NewDecoder(r.Body).Decode(&event); err != nil {
			log.Fatal(err)
		}
		events <- event
	}))
	defer receiver.Close()
	hook := must(c.WebhooksAPI.AddWebhook(ctx).WebhookRequestBody(api.WebhookRequestBody{Url: receiver.URL}).Execute())
	if _, err := c.WebhooksAPI.TestWebhook(ctx, hook.Id).Execute(); err != nil {
		log.Fatal(err)
	}
	select {
	case event := <-events:
		expect(event.Type == "webhook.test", "the test event arrives")
	case <-ctx.Done():
		log.Fatal("no event has arrived")
	}
	must(c.WebhooksAPI.ListWebhooks(ctx).Execute())
}

// reports reads the other kinds of responses. The client checks that each has the fields that the document requires.
func reports(ctx context.Context, c *api.APIClient, scope, stream string) {
	must(c.AccountsAPI.ListAccounts(ctx).Execute())
	must(c.AccountsAPI.Account(ctx, scope).Execute())
	must(c.AccountsAPI.ListAccountKeys(ctx, scope).Execute())
	must(c.StreamsAPI.ListStreamKeys(ctx, stream).Execute())
	must(c.StreamsAPI.StreamStatus(ctx, stream).Execute())
	must(c.StreamsAPI.StreamAudience(ctx, stream).Execute())
	must(c.StreamsAPI.ListViewers(ctx, stream).Faulty(true).Execute())
	expect(must(c.StreamsAPI.StreamDiagnosis(ctx, stream).Execute()).Verdict == "no_data", "nothing was measured of the stream")
	expect(must(c.StreamsAPI.ViewerDiagnosis(ctx, stream).Subject("anna").Execute()).Viewer.Subject == "anna", "a viewer has an answer")
	must(c.TokensAPI.ListTokens(ctx).Execute())
	must(c.RecordingsAPI.ListRecordings(ctx).Scope(scope).Execute())
	must(c.RecordingsAPI.ListArchives(ctx).Execute())
	must(c.UsageAPI.Usage(ctx).Scope(scope).Execute())
	must(c.FleetAPI.Fleet(ctx).Execute())
	must(c.FleetAPI.Status(ctx).Execute())
	must(c.FleetAPI.Copies(ctx).Execute())
	must(c.FleetAPI.Playback(ctx).Execute())
	must(c.FleetAPI.ListMembers(ctx).Execute())
}

func must[T any](v T, response *http.Response, err error) T {
	if err != nil {
		_ = log.Output(2, fmt.Sprint(err, " ", code(v, response, err))) // the exit status tells as well
		os.Exit(1)
	}
	return v
}

// code returns the code of the problem with which a call has failed.
func code[T any](_ T, _ *http.Response, err error) string {
	var failure *api.GenericOpenAPIError
	if !errors.As(err, &failure) {
		return ""
	}
	problem, _ := failure.Model().(api.Problem)
	return problem.GetCode()
}

func expect(so bool, what string) {
	if !so {
		log.Fatal("not so: ", what)
	}
}
