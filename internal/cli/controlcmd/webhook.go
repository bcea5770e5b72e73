package controlcmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/text"
)

// webhookMain is "moqmesh webhook". Without a command it lists the webhooks.
func webhookMain(ctx context.Context, args []string, std cli.Streams) int {
	list := []cli.Command{
		{Name: "list", Summary: "list webhooks and their last failures; the default command", Main: webhookListMain},
		{Name: "create", Summary: "create a webhook and print its secret", Main: webhookCreateMain},
		{Name: "test", Summary: "send a test event", Main: webhookTestMain},
		{Name: "delete", Summary: "delete a webhook", Main: webhookDeleteMain},
	}
	return cli.DispatchOrFirst(ctx, "moqmesh webhook", list, args, std)
}

// addWebhookAccount adds the flag --account, and returns a function that finds its scope; "" = the key is an account's.
func addWebhookAccount(c *fleetCall) func(context.Context, *controlapi.Client) (string, error) {
	account := c.flags.String("account", "", "`ACCOUNT` of the webhook, for operators: its scope (tn_…) or its name")
	return func(ctx context.Context, api *controlapi.Client) (string, error) {
		if strings.HasPrefix(api.Key, "ak_") {
			return "", nil
		}
		if *account == "" {
			return "", c.flags.UsageErrorf("--account is missing")
		}
		return api.ScopeOf(ctx, *account)
	}
}

func webhookListMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh webhook list", "", "Lists the webhooks of an account, what became of their events, and the last failure of each.\n").withJSON()
	scopeOf := addWebhookAccount(c)
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		scope, err := scopeOf(ctx, api)
		if err != nil {
			return err
		}
		v, doc, err := api.Webhooks(ctx, scope)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		w := cli.NewTable(std.Out, "WEBHOOK\tNAME\tHOST\tWAITING\tSENT\tDROPPED\tLAST FAILURE")
		for _, h := range v.Webhooks {
			failure := "-"
			if f := h.LastFailure; f != nil {
				failure = f.At.Format(time.RFC3339) + " " + text.Printable(f.Reason)
			}
			_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%d\t%d\t%s\n", // Flush reports errors
				h.ID, cmp.Or(text.Printable(h.Name), "-"), text.Printable(h.Host), h.Waiting, h.Sent, h.Dropped, failure)
		}
		return w.Flush()
	})
}

func webhookCreateMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh webhook create", "URL", "Creates a webhook and prints the secret that signs its events; it cannot be shown again.\n").withJSON()
	scopeOf, name := addWebhookAccount(c), c.flags.String("name", "", "`NAME` of the webhook")
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		scope, err := scopeOf(ctx, api)
		if err != nil {
			return err
		}
		v, doc, err := api.AddWebhook(ctx, scope, rest[0], *name)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		_, err = fmt.Fprintf(std.Out, "webhook  %s\nsecret   %s\n", v.ID, v.Secret)
		return err
	})
}

func webhookTestMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh webhook test", "WEBHOOK", "Queues a test event for a webhook (wh_…). \"moqmesh webhook list\" shows whether it arrived.\n")
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		return api.TestWebhook(ctx, rest[0])
	})
}

func webhookDeleteMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh webhook delete", "WEBHOOK", "Deletes a webhook (wh_…) and the events that wait for it.\n")
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		return api.DeleteWebhook(ctx, rest[0])
	})
}
