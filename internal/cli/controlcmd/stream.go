package controlcmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/text"
)

// streamMain is "moqmesh stream". Without a command it lists the streams.
func streamMain(ctx context.Context, args []string, std cli.Streams) int {
	list := []cli.Command{
		{Name: "list", Summary: "list streams; the default command", Main: streamListMain},
		{Name: "show", Summary: "show a stream", Main: streamShowMain},
		{Name: "status", Summary: "show whether a stream is live, and how many watch", Main: streamStatusMain},
		{Name: "audience", Summary: "list the viewers of a stream over time", Main: streamAudienceMain},
		{Name: "why", Summary: "say why a stream or a viewer's playback froze", Main: streamWhyMain},
		{Name: "viewers", Summary: "list who has watched a stream, and how they fared", Main: streamViewersMain},
		{Name: "link", Summary: "print a link for watching a stream", Main: streamLinkMain},
		{Name: "create", Summary: "create a stream", Main: streamCreateMain},
		{Name: "change", Summary: "change seats, turn or access of a stream", Main: streamChangeMain},
		{Name: "delete", Summary: "delete a stream and close its tokens", Main: streamDeleteMain},
		{Name: "kick", Summary: "close the tokens of all viewers of a stream", Main: streamKickMain},
		{Name: "token", Summary: "print an address and a token for publishing a stream", Main: streamTokenMain},
		{Name: "keys", Summary: "list the keys with which encoders publish a stream", Main: streamKeysMain},
		{Name: "add-key", Summary: "create a key for an encoder and print it", Main: streamAddKeyMain},
		{Name: "delete-key", Summary: "withdraw a key and end what is published with it", Main: streamDeleteKeyMain},
	}
	return cli.DispatchOrFirst(ctx, "moqmesh stream", list, args, std)
}

// streamCommand is the command line of one of these commands.
type streamCommand struct {
	*fleetCall
	account string
}

func newStreamCall(name, synopsis, about string) *streamCommand {
	return newStreamCommand("moqmesh stream "+name, synopsis, about)
}

func newStreamCommand(name, synopsis, about string) *streamCommand {
	if strings.Contains(synopsis, "STREAM") {
		about += "\nSTREAM is its id (st_…) or its namespace, such as demo/cam.\n"
	}
	c := &streamCommand{fleetCall: newCall(name, synopsis, about)}
	c.flags.StringVar(&c.account, "account", "", "`ACCOUNT` of the stream: its scope (tn_…) or its name")
	return c
}

// one runs a command about one stream.
func (c *streamCommand) one(ctx context.Context, args []string, std cli.Streams, arguments int, do func(stream controlapi.StreamResource, rest []string) error) int {
	return c.run(args, std, arguments, func(api *controlapi.Client, rest []string) error {
		id, err := c.idOf(ctx, api, rest[0])
		if err != nil {
			return err
		}
		return do(api.Stream(id), rest[1:])
	})
}

// idOf returns the id of a stream that is named by its id or its namespace.
func (c *streamCommand) idOf(ctx context.Context, api *controlapi.Client, stream string) (string, error) {
	if strings.HasPrefix(stream, "st_") {
		return stream, nil
	}
	v, err := c.find(ctx, api, stream)
	return v.ID, err
}

// find returns the stream with a namespace.
func (c *streamCommand) find(ctx context.Context, api *controlapi.Client, namespace string) (v controlapi.Stream, err error) {
	scope, err := c.scopeOrAll(ctx, api)
	if err != nil {
		return v, err
	}
	found, err := api.StreamsNamed(ctx, scope, namespace)
	if err != nil {
		return v, err
	}
	switch len(found) {
	case 0:
		return v, controlapi.Problem{Status: http.StatusNotFound, Detail: fmt.Sprintf("no stream has the namespace %q", namespace)}
	case 1:
		return found[0], nil
	}
	return v, c.flags.UsageErrorf("%d accounts have a stream %q: add --account", len(found), namespace)
}

// list returns the streams of the account, or of all.
func (c *streamCommand) list(ctx context.Context, api *controlapi.Client) ([]controlapi.Stream, error) {
	scope, err := c.scopeOrAll(ctx, api)
	if err != nil {
		return nil, err
	}
	return api.Streams(ctx, scope)
}

// scopeOrAll returns the scope of the account; "" = none was named.
func (c *streamCommand) scopeOrAll(ctx context.Context, api *controlapi.Client) (string, error) {
	if c.account == "" {
		return "", nil
	}
	return api.ScopeOf(ctx, c.account)
}

func streamListMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("list", "", "Lists the streams of an account, or of all accounts.\n")
	c.withJSON()
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		all, err := c.list(ctx, api)
		if err != nil || c.json {
			return c.print(std.Out, map[string]any{"streams": all}, err)
		}
		return printStreams(std.Out, all)
	})
}

func streamShowMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("show", "STREAM", "Shows a stream, where to publish it and where to watch it.\n")
	c.withJSON()
	return c.one(ctx, args, std, 1, func(stream controlapi.StreamResource, _ []string) error {
		v, doc, err := stream.Get(ctx)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		return printStream(std.Out, v)
	})
}

// printStream prints a stream with its addresses.
func printStream(out io.Writer, v controlapi.Stream) error {
	if err := printStreams(out, []controlapi.Stream{v}); err != nil {
		return err
	}
	var lines strings.Builder
	for _, line := range [][2]string{
		{"key", v.Key}, {"rtmps", v.Ingest.RTMPS}, {"rtmp", v.Ingest.RTMP}, {"srt", v.Ingest.SRT}, {"whip", v.Ingest.WHIP}, {"hls", v.HLS},
		{"thumb", v.Thumbnail}, {"watch", v.Watch}, {"note", v.Warning},
	} {
		if line[1] != "" {
			fmt.Fprintf(&lines, "\n%-6s %s", line[0], text.Printable(line[1]))
		}
	}
	if lines.Len() == 0 {
		return nil
	}
	_, err := fmt.Fprintln(out, lines.String())
	return err
}

func streamCreateMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("create", "NAMESPACE", "Creates a stream and prints it. NAMESPACE is the name of the broadcast below the\naccount's scope, such as demo/cam.\n")
	c.withJSON()
	body := addStreamFlags(c.flags)
	withKey := c.flags.Bool("with-key", false, "also create a stream key, and print it with addresses that are ready to use")
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		scope := ""
		if c.account != "" {
			var err error
			if scope, err = api.ScopeOf(ctx, c.account); err != nil {
				return err
			}
		} else if !strings.HasPrefix(api.Key, "ak_") {
			return c.flags.UsageErrorf("--account is missing")
		}
		body["namespace"] = rest[0]
		if *withKey { // older APIs refuse the field
			body["with_key"] = true
		}
		v, doc, err := api.AddStream(ctx, scope, body)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		return printStream(std.Out, v)
	})
}

func streamChangeMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("change", "STREAM", "Changes only the settings given as flags. Viewers who have a seat keep it, except\nthose without a token when the stream is made private. Recordings keep their access.\n")
	body := addStreamFlags(c.flags)
	return c.one(ctx, args, std, 1, func(stream controlapi.StreamResource, _ []string) error {
		if len(body) == 0 {
			return c.flags.UsageErrorf("nothing to change: name --seats, --turn, --public, --protected, --one-viewer-per-seat, --shared-seats, --record, --rewind, --transcode, --hls-access or --region")
		}
		return stream.Change(ctx, body)
	})
}

func streamDeleteMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("delete", "STREAM", "Deletes a stream. Its viewers and publishers are sent away. Recordings that you keep are\nclosed to viewers, and \"moqmesh timeline kept\" lists them.\n")
	recordings := addRecordingsFlag(c.flags)
	return c.one(ctx, args, std, 1, func(stream controlapi.StreamResource, _ []string) error {
		return recordings.explain(stream.Delete(ctx, string(*recordings)))
	})
}

func streamKickMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("kick", "STREAM", "Closes the tokens of all viewers of a stream, and ends their sessions and seats.\n")
	return c.one(ctx, args, std, 1, func(stream controlapi.StreamResource, _ []string) error { return stream.KickViewers(ctx) })
}

func streamTokenMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("token", "STREAM", "Prints the relay, the broadcast and a token that is valid for a day, as \"moqmesh publish\"\ntakes them.\n")
	c.withJSON()
	encoder := c.flags.String("encoder", "", "`NAME` of the encoder, for the status of the stream and for webhooks")
	region := c.flags.String("region", "", "`ID` of the region whose origin comes first, in place of the stream's")
	renewable := body{}
	c.flags.Var(limitFlag{renewable, "seconds", seconds, `a duration such as "30d"`}, "renewable-for", "`DURATION` for which its holder can renew the token, as \"moqmesh publish --renew-at\" does; default: none")
	return c.one(ctx, args, std, 1, func(stream controlapi.StreamResource, _ []string) error {
		body := body{}
		if n, ok := renewable["seconds"].(int64); ok {
			body["ends_at"] = time.Now().Unix() + n
		}
		if *encoder != "" { // older APIs refuse the field
			body["encoder"] = *encoder
		}
		if id := text.Trim(*region); id != "" {
			body["region"] = id
		}
		v, doc, err := stream.PublisherToken(ctx, body)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		lines := fmt.Sprintf("relay      %s\nbroadcast  %s\ntoken      %s\n", v.URL, text.Printable(v.Broadcast), v.Token)
		if len(v.URLs) > 1 {
			lines += "origins    " + strings.Join(v.URLs, " ") + "\n"
		}
		if v.RegionIgnored != "" {
			lines += "region     ignored: " + text.Printable(v.RegionIgnored) + "\n"
		}
		_, err = fmt.Fprint(std.Out, lines)
		return err
	})
}

func streamKeysMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("keys", "STREAM", "Lists the keys of a stream, without their secrets.\n")
	c.withJSON()
	return c.one(ctx, args, std, 1, func(stream controlapi.StreamResource, _ []string) error {
		keys, doc, err := stream.Keys(ctx)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		return printKeys(std.Out, keys)
	})
}

func streamAddKeyMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("add-key", "STREAM", "Creates a stream key for an encoder and prints it; it cannot be shown again.\n")
	c.withJSON()
	name, out := c.flags.String("name", "", "`NAME` of the key, such as the encoder's"), addKeyOut(c.flags)
	return c.one(ctx, args, std, 1, func(stream controlapi.StreamResource, _ []string) error {
		return out.create(std.Out, c.json, func() ([]byte, error) { return stream.AddKey(ctx, *name) })
	})
}

func streamDeleteKeyMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCall("delete-key", "STREAM KEY_ID", "Withdraws a stream key: what is published with it ends, and its encoder is refused.\n")
	return c.one(ctx, args, std, 2, func(stream controlapi.StreamResource, rest []string) error {
		return stream.DeleteKey(ctx, rest[0])
	})
}
