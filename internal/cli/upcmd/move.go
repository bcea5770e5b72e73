package upcmd

import (
	"context"
	"path/filepath"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/up"
)

// Move is "moqmesh move".
var Move = cli.NewCommand("move", "move this machine's server to PostgreSQL and an S3 bucket", func() *moveLine { return new(moveLine) })

const moveAbout = `Moves the store of "moqmesh up" to an empty PostgreSQL database, its recordings to a
bucket, or both, and writes the settings for that. All keys and addresses stay. The server
may be running: its API pauses for the copy, while broadcasts and their viewers go on.
If the command is interrupted, repeat it.
`

type moveLine struct {
	options up.Options
	to      up.Destination
}

func (l *moveLine) Parse(args []string) (err error) {
	f := cli.NewFlags("moqmesh move", "", moveAbout)
	var folders folderFlags
	folders.add(f)
	var database, secret secretFlag
	bucket := &l.to.Bucket
	database.add(f, "postgres", "`URL` of the database, as postgres://USER:PASSWORD@HOST/DATABASE")
	f.StringVar(&bucket.URL, "s3-url", "", "`URL` of the bucket, as https://HOST/BUCKET or https://HOST/BUCKET/PREFIX")
	f.StringVar(&bucket.Region, "s3-region", "", "`REGION` of the bucket (default: the one in an address of AWS, or us-east-1)")
	f.StringVar(&bucket.AccessKey, "s3-access-key", "", "`ID` of the access key")
	secret.add(f, "s3-secret-key", "`SECRET` of the access key")
	f.BoolVar(&bucket.Role, "s3-role", false, "use the role of this machine instead of a key")
	f.Func("s3-root", "PEM `FILE` of authorities to trust instead of the system's", func(file string) (err error) {
		bucket.Root, err = filepath.Abs(file)
		return err
	})
	if _, err := f.ParseArgs(args, 0); err != nil {
		return err
	}
	l.to.Postgres, err = readPostgres(f, database)
	if err != nil {
		return err
	}
	if bucket.AccessKey != "" {
		bucket.SecretKey, err = secret.read(f)
		if err != nil {
			return err
		}
	}
	switch {
	case bucket.URL == "" && *bucket != up.Bucket{}:
		return f.UsageErrorf("--s3-url is missing")
	case bucket.URL == "" && l.to.Postgres == "":
		return f.UsageErrorf("want --postgres, --s3-url, or both")
	case bucket.URL != "" && bucket.Role == (bucket.SecretKey != ""):
		return f.UsageErrorf("--s3-url needs either --s3-access-key and its secret, or --s3-role")
	}
	l.options.Folder, l.options.Bin, err = folders.find()
	return err
}

func (l *moveLine) Run(ctx context.Context, std cli.Streams) error {
	return l.options.Folder.AsOwner(func() error {
		done, err := up.Move(ctx, l.options, l.to)
		tell(std.Out, done...)
		return err
	})
}
