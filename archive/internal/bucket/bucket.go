// Package bucket keeps the files of an archive in storage that speaks S3.
package bucket

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/store"
)

const (
	// timeout bounds a request, and putTimeout an upload: 16 MiB at 1 Mbit/s.
	timeout, putTimeout = 30 * time.Second, 3 * time.Minute
	// maxEntries bounds a listing.
	maxEntries = 1 << 20
	// idleConns keeps a connection for each upload, delete and read that the archive makes at a time.
	idleConns = 128
)

var errTooLong = fmt.Errorf("more than %d entries", maxEntries)

// Bucket implements [store.Bucket].
type Bucket struct {
	client minio.Core // makes one request for each call, unlike minio.Client
	name   string
	prefix string // "" or with a slash at its end

	unconditional atomic.Bool // the server lacks If-None-Match
}

// New returns the bucket of valid settings. It makes no request.
func New(ctx context.Context, c conf.S3) (*Bucket, error) {
	u, err := url.Parse(c.URL)
	if err != nil {
		return nil, err
	}
	secret, err := c.Secret()
	if err != nil {
		return nil, fmt.Errorf("s3.secret_key_file: %w", err)
	}
	transport, err := minio.DefaultTransport(u.Scheme == "https")
	if err != nil {
		return nil, err
	}
	if transport.TLSClientConfig, err = conf.Trust(ctx, c.Root); err != nil {
		return nil, fmt.Errorf("s3.root: %w", err)
	}
	transport.MaxIdleConnsPerHost = idleConns
	keys := credentials.NewStaticV4(c.AccessKey, secret, "")
	if c.Role {
		keys = credentials.NewIAM("")
	}
	// With a region the client does not ask for the bucket's. Function retry repeats what fails, so the client does not.
	client, err := minio.NewCore(u.Host, &minio.Options{Creds: keys, Secure: u.Scheme == "https", Transport: transport, Region: region(*u, c.Region), MaxRetries: 1})
	if err != nil {
		return nil, fmt.Errorf("s3.url: %w", err)
	}
	b := &Bucket{client: *client}
	if b.name, b.prefix, _ = strings.Cut(strings.Trim(u.Path, "/"), "/"); b.prefix != "" {
		b.prefix += "/"
	}
	return b, nil
}

// region prefers the region in an address of AWS to the default, as minio-go does when it is given none.
func region(u url.URL, set string) string {
	if set != conf.DefaultRegion {
		return set
	}
	return cmp.Or(s3utils.GetRegionFromURL(u), set)
}

// Put sends the object with its MD5, which the server checks, and with "If-None-Match: *" unless replace is set. Once the server
// has said that it lacks that condition, Put looks for the object first.
func (b *Bucket) Put(ctx context.Context, key string, content *io.SectionReader, replace bool) error {
	hash := md5.New()
	if _, err := io.Copy(hash, io.NewSectionReader(content, 0, content.Size())); err != nil {
		return err
	}
	sum := hash.Sum(nil)
	if !replace && !b.unconditional.Load() {
		switch err := b.put(ctx, key, content, sum, true); {
		case minio.ToErrorResponse(err).StatusCode == http.StatusPreconditionFailed:
			return b.compare(ctx, key, sum) // an earlier upload may have arrived without its answer
		case !unsupported(err):
			return describe("upload", key, err)
		}
		b.unconditional.Store(true)
	}
	if !replace {
		if err := b.compare(ctx, key, sum); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return describe("upload", key, b.put(ctx, key, content, sum, false))
}

func (b *Bucket) put(ctx context.Context, key string, content *io.SectionReader, sum []byte, ifAbsent bool) error {
	opts := minio.PutObjectOptions{DisableContentSha256: true} // some servers lack the chunked signatures that it would take
	if ifAbsent {
		opts.SetMatchETagExcept("*")
	}
	return retry(ctx, putTimeout, func(ctx context.Context) error {
		body := io.NewSectionReader(content, 0, content.Size())
		_, err := b.client.PutObject(ctx, b.name, b.prefix+key, body, body.Size(), base64.StdEncoding.EncodeToString(sum), "", opts)
		return err
	})
}

// compare returns fs.ErrExist if an object has another MD5. The ETag cannot tell: with some encryption it is no MD5.
func (b *Bucket) compare(ctx context.Context, key string, sum []byte) error {
	stored, err := b.Get(ctx, key, 0, chunk.MaxSize)
	if storedSum := md5.Sum(stored); err == nil && !bytes.Equal(storedSum[:], sum) {
		return fs.ErrExist
	}
	return err
}

// Get implements [store.Bucket].
func (b *Bucket) Get(ctx context.Context, key string, offset, length int64) (data []byte, err error) {
	err = retry(ctx, timeout, func(ctx context.Context) error {
		data, err = b.get(ctx, key, offset, length)
		return err
	})
	return data, describe("read", key, err)
}

func (b *Bucket) get(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	var opts minio.GetObjectOptions
	if err := opts.SetRange(offset, offset+max(length, 2)-1); err != nil {
		return nil, err
	}
	body, info, _, err := b.client.GetObject(ctx, b.name, b.prefix+key, opts)
	if minio.ToErrorResponse(err).StatusCode == http.StatusRequestedRangeNotSatisfiable {
		return nil, nil // the object is shorter
	} else if err != nil {
		return nil, err
	}
	defer func() { _ = body.Close() }() // it was only read
	if info.Size < 0 {
		return io.ReadAll(io.LimitReader(body, length))
	}
	data := make([]byte, min(info.Size, length)) // a buffer that grows would take twice what the caller has budgeted
	_, err = io.ReadFull(body, data)
	return data, err
}

// List implements [store.Bucket].
func (b *Bucket) List(ctx context.Context, folder string) (entries []store.Entry, err error) {
	err = retry(ctx, putTimeout, func(ctx context.Context) error {
		entries, err = b.list(ctx, folder)
		return err
	})
	return entries, describe("list", folder+"/", err)
}

func (b *Bucket) list(ctx context.Context, folder string) (entries []store.Entry, err error) {
	prefix := b.prefix
	if folder != "" {
		prefix += folder + "/"
	}
	for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix}) {
		if object.Err != nil {
			return nil, object.Err
		}
		if len(entries) == maxEntries {
			return nil, errTooLong
		}
		name, isFolder := strings.CutSuffix(strings.TrimPrefix(object.Key, prefix), "/")
		if name != "" { // some servers list the folder itself
			entries = append(entries, store.Entry{Name: name, Size: object.Size, Folder: isFolder})
		}
	}
	return entries, ctx.Err() // the iterator ends without an error when ctx does
}

// Delete implements [store.Bucket].
func (b *Bucket) Delete(ctx context.Context, key string) error {
	err := retry(ctx, timeout, func(ctx context.Context) error {
		return b.client.RemoveObject(ctx, b.name, b.prefix+key, minio.RemoveObjectOptions{})
	})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return nil
	}
	return describe("delete", key, err)
}

func describe(verb, key string, err error) error {
	if err == nil {
		return nil
	}
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		err = fs.ErrNotExist
	}
	return fmt.Errorf("%s %s in the bucket: %w", verb, key, err)
}
