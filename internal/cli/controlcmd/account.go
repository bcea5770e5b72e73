package controlcmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
)

// accountMain is "moqmesh account". Without a command it lists the accounts.
func accountMain(ctx context.Context, args []string, std cli.Streams) int {
	list := []cli.Command{
		{Name: "list", Summary: "list the accounts; the default command", Main: accountListMain},
		{Name: "show", Summary: "show the limits of an account, and what it uses", Main: accountShowMain},
		{Name: "create", Summary: "create an account and print its key", Main: accountCreateMain},
		{Name: "change", Summary: "change the name or the limits of an account", Main: accountChangeMain},
		{Name: "suspend", Summary: "send its viewers and publishers away until it is resumed", Main: accountSuspendMain},
		{Name: "resume", Summary: "let the viewers and publishers of an account return", Main: accountResumeMain},
		{Name: "delete", Summary: "delete an account and close its tokens", Main: accountDeleteMain},
		{Name: "keys", Summary: "list the keys of an account", Main: accountKeysMain},
		{Name: "add-key", Summary: "create another key of an account and print it", Main: accountAddKeyMain},
		{Name: "delete-key", Summary: "withdraw a key, and what was issued with it", Main: accountDeleteKeyMain},
	}
	return cli.DispatchOrFirst(ctx, "moqmesh account", list, args, std)
}

const accountArgument = "\nACCOUNT is its scope (tn_…) or its name.\n"

func newAccountCall(name, synopsis, about string) *fleetCall {
	if strings.Contains(synopsis, "ACCOUNT") {
		about += accountArgument
	}
	return newCall("moqmesh account "+name, synopsis, about)
}

func accountListMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newAccountCall("list", "", "Lists the accounts with their limits.\n").withJSON()
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		all, err := api.Accounts(ctx)
		if err != nil || c.json {
			return c.print(std.Out, map[string]any{"accounts": withNulls(all)}, err)
		}
		return printAccounts(std.Out, all)
	})
}

// accountCall is a command about one account.
func accountCall(ctx context.Context, c *fleetCall, args []string, std cli.Streams, arguments int, do func(account controlapi.AccountResource, rest []string) error) int {
	return c.run(args, std, arguments, func(api *controlapi.Client, rest []string) error {
		scope, err := api.ScopeOf(ctx, rest[0])
		if err != nil {
			return err
		}
		return do(api.Account(scope), rest[1:])
	})
}

func accountShowMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newAccountCall("show", "ACCOUNT", "Shows the limits of an account, and what it uses of them.\n").withJSON()
	return accountCall(ctx, c, args, std, 1, func(account controlapi.AccountResource, _ []string) error {
		v, doc, err := account.Get(ctx)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		return printAccount(std.Out, v)
	})
}

func accountCreateMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newAccountCall("create", "NAME", "Creates an account and prints its scope and its key, which cannot be shown again.\n").withJSON()
	body, out := addLimits(c.flags), addKeyOut(c.flags)
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		body["name"] = rest[0]
		all, err := api.Accounts(ctx)
		if err != nil {
			return err
		}
		if scopes := controlapi.ScopesOf(all, rest[0]); len(scopes) > 0 && rest[0] != "" {
			return fmt.Errorf("account %s is called %q already", strings.Join(scopes, ", "), rest[0])
		}
		return out.create(std.Out, c.json, func() ([]byte, error) {
			_, doc, err := api.AddAccount(ctx, body)
			return doc, err
		})
	})
}

func accountChangeMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newAccountCall("change", "ACCOUNT", `Changes only the settings given as flags. Viewers and streams above a new limit stay;
further ones are refused.
`)
	body := addLimits(c.flags)
	name := c.flags.String("name", "", "another `NAME`")
	return accountCall(ctx, c, args, std, 1, func(account controlapi.AccountResource, _ []string) error {
		if c.flags.Given("name") {
			body["name"] = *name
		}
		if len(body) == 0 {
			return c.flags.UsageErrorf("nothing to change: name a limit or --name")
		}
		return account.Change(ctx, body)
	})
}

func accountSuspendMain(ctx context.Context, args []string, std cli.Streams) int {
	return suspend(ctx, newAccountCall("suspend", "ACCOUNT", `Suspends an account: within seconds, relays end the sessions of its viewers and
publishers and refuse new ones. Its streams, keys and tokens stay, and players return by
themselves once it is resumed.
`), args, std, true)
}

func accountResumeMain(ctx context.Context, args []string, std cli.Streams) int {
	return suspend(ctx, newAccountCall("resume", "ACCOUNT", "Lets the viewers and publishers of a suspended account return.\n"), args, std, false)
}

func suspend(ctx context.Context, c *fleetCall, args []string, std cli.Streams, on bool) int {
	return accountCall(ctx, c, args, std, 1, func(account controlapi.AccountResource, _ []string) error {
		return account.Change(ctx, body{"suspended": on})
	})
}

func accountDeleteMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newAccountCall("delete", "ACCOUNT", "Deletes an account. Its viewers and publishers are sent away.\n")
	all := c.flags.Bool("with-streams", false, "delete its streams, too")
	recordings := addRecordingsFlag(c.flags)
	return accountCall(ctx, c, args, std, 1, func(account controlapi.AccountResource, _ []string) error {
		v, _, err := account.Get(ctx)
		if err != nil {
			return err
		}
		if v.Streams > 0 && !*all {
			return fmt.Errorf("the account has streams (%d): --with-streams deletes them, too", v.Streams)
		}
		return recordings.explain(account.Delete(ctx, string(*recordings)))
	})
}

func accountKeysMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newAccountCall("keys", "ACCOUNT", "Lists the keys of an account, without their secrets.\n").withJSON()
	return accountCall(ctx, c, args, std, 1, func(account controlapi.AccountResource, _ []string) error {
		keys, doc, err := account.Keys(ctx)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		return printKeys(std.Out, keys)
	})
}

func accountAddKeyMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newAccountCall("add-key", "ACCOUNT", `Creates another key of an account and prints it; it cannot be shown again. To replace a
key, create the new one, use it everywhere, then delete the old one.
`).withJSON()
	name, out := c.flags.String("name", "", "`NAME` of the key, for people"), addKeyOut(c.flags)
	return accountCall(ctx, c, args, std, 1, func(account controlapi.AccountResource, _ []string) error {
		return out.create(std.Out, c.json, func() ([]byte, error) { return account.AddKey(ctx, *name) })
	})
}

func accountDeleteKeyMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newAccountCall("delete-key", "ACCOUNT KEY_ID", "Withdraws a key of an account, with the tokens, links and stream keys that were made with it. Its streams stay.\n")
	keep := c.flags.Bool("keep-issued", false, "those tokens, links and stream keys stay valid, as a routine rotation wants")
	return accountCall(ctx, c, args, std, 2, func(account controlapi.AccountResource, rest []string) error {
		if *keep {
			return account.RetireKey(ctx, rest[0])
		}
		return account.DeleteKey(ctx, rest[0])
	})
}
