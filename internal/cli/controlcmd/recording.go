package controlcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/cli/archivecmd"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
)

// recordingMain is "moqmesh recording". Without a command it lists recordings.
func recordingMain(ctx context.Context, args []string, std cli.Streams) int {
	list := []cli.Command{
		{Name: "list", Summary: "list the recordings of an account or a stream; the default command", Main: recordingListMain},
		{Name: "clip", Summary: "print the address of a recording as an MP4 file", Main: recordingClipMain},
		{Name: "open", Summary: "let anybody watch a recording of a public stream", Main: recordingOpenMain},
		{Name: "close", Summary: "keep a recording from the anonymous viewers of its stream", Main: recordingCloseMain},
		{Name: "delete", Summary: "delete one recording", Main: recordingDeleteMain},
		{Name: "delete-stream", Summary: "delete all recordings of a stream", Main: recordingDeleteStreamMain},
		{Name: "delete-account", Summary: "delete all recordings of an account", Main: recordingDeleteAccountMain},
		{Name: "archives", Summary: "deprecated: use 'moqmesh fleet services'", Main: listArchivesMain},
		{Name: "forget-archive", Summary: "deprecated: use 'moqmesh fleet forget --recordings'", Main: forgetArchiveMain},
	}
	return cli.DispatchOrFirst(ctx, "moqmesh recording", list, args, std)
}

const ownKey = "An account can give its own key in place of an operator's.\n"

func recordingListMain(ctx context.Context, args []string, std cli.Streams) int {
	const about = "Lists the runs that archives have reported to the control API; \"moqmesh timeline\" lists\nwhole shows. An operator names an account or a stream; a deleted one by its id.\n"
	return listOfOwner(ctx, "moqmesh recording list", about, args, std, func(c *streamCommand, api *controlapi.Client, scope, stream string) error {
		all, err := api.Recordings(ctx, scope, stream)
		if err != nil || c.json {
			return c.print(std.Out, map[string]any{"recordings": all}, err)
		}
		return printListed(std.Out, all)
	})
}

// listOfOwner runs a command that lists what an account or a stream has recorded. list gets the id of one, or neither for the
// account of the key.
func listOfOwner(ctx context.Context, name, about string, args []string, std cli.Streams, list func(c *streamCommand, api *controlapi.Client, scope, stream string) error) int {
	c := newStreamCommand(name, "", about+ownKey)
	c.withJSON()
	stream := c.flags.String("stream", "", "only those of this `STREAM`: its id (st_…) or its namespace")
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) (err error) {
		var scope, id string
		switch {
		case *stream != "":
			id, err = c.idOf(ctx, api, *stream)
		case c.account != "":
			scope, err = api.ScopeOf(ctx, c.account)
		case !strings.HasPrefix(api.Key, "ak_"):
			err = c.flags.UsageErrorf("--account or --stream is missing")
		}
		if err != nil {
			return err
		}
		return list(c, api, scope, id)
	})
}

func printListed(out io.Writer, all []apitypes.ListedRecording) error {
	w := cli.NewTable(out, "RECORDING\tSTREAM\tBROADCAST\tRUN\tSTATE\tSINCE\tLENGTH\tSIZE\tACCESS")
	for _, r := range all {
		state, access := "ended", "private"
		if r.Public {
			access = "public"
		}
		if r.Deleting {
			state = "deleting"
		} else if r.Live {
			state = "live"
		} else if r.LeftOut > 0 {
			state = fmt.Sprintf("ended, last %.1fs in no timeline", r.LeftOut)
		}
		_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%v\t%s\t%s\n", // Flush reports errors
			text.Printable(r.ID), text.Printable(cmp.Or(r.Stream, "-")), text.Printable(r.Broadcast), text.Printable(r.Run), state,
			r.First.Format(time.RFC3339), r.Last.Sub(r.First).Round(time.Second), cli.FormatBytes(&r.Bytes), access)
	}
	return w.Flush()
}

func recordingClipMain(ctx context.Context, args []string, std cli.Streams) int {
	return printClip(ctx, "moqmesh recording clip", "RECORDING", "a recording (rc_…)", (*controlapi.Client).Clip, args, std)
}

// clipCall asks the API for a clip of a recording or a timeline.
type clipCall func(*controlapi.Client, context.Context, string, controlapi.Fields) (apitypes.Clip, []byte, error)

func printClip(ctx context.Context, name, argument, what string, clip clipCall, args []string, std cli.Streams) int {
	c := newCall(name, argument, "Prints the address of "+what+" as an MP4 file, or a line for each file if its\nformat changes. It works for an hour, and only between --from and --to.\n\"moqmesh fleet kick\" withdraws it, by the token_id that --json prints.\n"+ownKey).withJSON()
	from := c.flags.String("from", "", "`POSITION` of the start, such as 1m30s, or -5m from the end")
	to := c.flags.String("to", "", "`POSITION` of the end; default: the end so far")
	follow := c.flags.Bool("follow", false, "grow with a live show, until access to its stream narrows")
	offAir := c.flags.Bool("off-air", false, "with what a recording's publisher sent as a standby; not for a timeline")
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		v, doc, err := clip(api, ctx, rest[0], controlapi.Fields{"from": *from, "to": *to, "follow": *follow, "off_air": *offAir})
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		files, err := api.ClipFiles(ctx, v)
		if err != nil {
			_, _ = fmt.Fprintln(std.Err, text.Printable("cannot tell whether the clip takes several files, so this is the address that downloads all of it: "+err.Error()))
			files = []apitypes.ClipFile{{URL: v.Download}}
		} else if len(files) == 1 {
			files[0].URL = v.URL
		}
		for _, f := range files {
			if _, err := fmt.Fprintln(std.Out, text.Printable(f.URL)); err != nil {
				return err
			}
		}
		return nil
	})
}

func recordingOpenMain(ctx context.Context, args []string, std cli.Streams) int {
	return setPublic(ctx, "open", "Lets anybody watch a recording while its stream is public and has rewind.", true, args, std)
}

func recordingCloseMain(ctx context.Context, args []string, std cli.Streams) int {
	return setPublic(ctx, "close", "Keeps a recording from the viewers of a public stream who come without a token.", false, args, std)
}

func setPublic(ctx context.Context, name, about string, public bool, args []string, std cli.Streams) int {
	c := newStreamCommand("moqmesh recording "+name, "RECORDING|STREAM", about+"\nName the recording (rc_…), or a stream for all that it has recorded so far.\n"+ownKey)
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		if strings.HasPrefix(rest[0], "rc_") {
			return api.SetRecordingPublic(ctx, rest[0], public)
		}
		id, err := c.idOf(ctx, api, rest[0])
		if err != nil {
			return err
		}
		return api.Stream(id).SetRecordingsPublic(ctx, public)
	})
}

const deletionAbout = " This cannot be undone.\nAn archive that is down does it when it is back. A live broadcast goes on in a new run.\n" + ownKey

// ordered returns a function that prints the answer to an order to delete.
func (c *fleetCall) ordered(out io.Writer) func(apitypes.DeletedRecordings, []byte, error) error {
	return func(d apitypes.DeletedRecordings, doc []byte, err error) error {
		if err != nil || c.json {
			return c.dump(out, doc, err)
		}
		return archivecmd.PrintDeleted(out, "deleting", d)
	}
}

func recordingDeleteMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh recording delete", "RECORDING", "Deletes a recording, by its id (rc_…)."+deletionAbout).withJSON()
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		return c.ordered(std.Out)(api.DeleteRecording(ctx, rest[0]))
	})
}

func recordingDeleteStreamMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newStreamCommand("moqmesh recording delete-stream", "STREAM", "Deletes what a stream has recorded so far; the stream stays."+deletionAbout)
	c.withJSON()
	return c.one(ctx, args, std, 1, func(stream controlapi.StreamResource, _ []string) error {
		return c.ordered(std.Out)(stream.DeleteRecordings(ctx))
	})
}

func recordingDeleteAccountMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh recording delete-account", "ACCOUNT", "Deletes what an account has recorded so far; the account stays."+deletionAbout+accountArgument).withJSON()
	return accountCall(ctx, c, args, std, 1, func(account controlapi.AccountResource, _ []string) error {
		return c.ordered(std.Out)(account.DeleteRecordings(ctx))
	})
}

func listArchivesMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh recording archives", "", "Deprecated: use 'moqmesh fleet services'.\n\nLists the archives that have reported to the control API.\n").withJSON()
	return c.run(args, std, 0, func(api *controlapi.Client, _ []string) error {
		all, doc, err := api.Archives(ctx)
		if err != nil || c.json {
			return c.dump(std.Out, doc, err)
		}
		w := cli.NewTable(std.Out, "ARCHIVE\tHOST\tLAST REPORT\tRECORDINGS\tSIZE\tTO DELETE")
		for _, a := range all {
			_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%s\t%d\n", // Flush reports errors
				a.ID, cmp.Or(text.Printable(a.Host), "-"), a.Seen.Format(time.RFC3339), a.Runs, cli.FormatBytes(&a.Bytes), a.Deleting)
		}
		return w.Flush()
	})
}

func forgetArchiveMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh recording forget-archive", "ARCHIVE", "Deprecated: use 'moqmesh fleet forget --recordings'.\n\nDrops an archive and its recordings from the lists of the control API, which stops\nwaiting for it. No recording is deleted, and an archive that still runs reports again.\n")
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error { return api.ForgetArchive(ctx, rest[0]) })
}
