// Package bucket keeps the files of an archive in storage that speaks S3.
package bucket

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/moqmesh/moqmesh/internal/archive/chunk"
	"github.com/moqmesh/moqmesh/internal/archive/conf"
	"github.com/moqmesh/moqmesh/internal/archive/store"
)

const (
	// timeout bounds a request, and putTimeout an upload: 16 MiB at 1 Mbit/s.
	timeout, putTimeout = 30 * time.Second, 3 * time.Minute
	// maxEntries bounds a listing.
	maxEntries = 1 << 20
)

// Bucket implements [store.Bucket].
type Bucket struct {
	client minio.Core // makes one request for each call, unlike minio.Client
	name   string
	prefix string // "" or with a slash at its end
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
	keys := credentials.NewStaticV4(c.AccessKey, secret, "")
	if c.Role {
		keys = credentials.NewIAM("")
	}
	// With a region the client does not ask for the bucket's. The store repeats what fails, so the client does not.
	client, err := minio.NewCore(u.Host, &minio.Options{Creds: keys, Secure: u.Scheme == "https", Transport: transport, Region: c.Region, MaxRetries: 1})
	if err != nil {
		return nil, fmt.Errorf("s3.url: %w", err)
	}
	b := &Bucket{client: *client}
	if b.name, b.prefix, _ = strings.Cut(strings.Trim(u.Path, "/"), "/"); b.prefix != "" {
		b.prefix += "/"
	}
	return b, nil
}

// Put sends the object with its MD5, which the server checks, and with "If-None-Match: *" unless replace is set.
func (b *Bucket) Put(ctx context.Context, key string, content *io.SectionReader, replace bool) error {
	ctx, cancel := context.WithTimeout(ctx, putTimeout)
	defer cancel()
	sum := md5.New()
	if _, err := io.Copy(sum, io.NewSectionReader(content, 0, content.Size())); err != nil {
		return err
	}
	opts := minio.PutObjectOptions{DisableContentSha256: true} // some servers lack the chunked signatures that it would take
	if !replace {
		opts.SetMatchETagExcept("*")
	}
	_, err := b.client.PutObject(ctx, b.name, b.prefix+key, content, content.Size(), base64.StdEncoding.EncodeToString(sum.Sum(nil)), "", opts)
	if minio.ToErrorResponse(err).StatusCode != http.StatusPreconditionFailed {
		return describe("upload", key, err)
	}
	// An earlier upload may have arrived without its answer. The ETag cannot tell: with some encryption it is no MD5.
	stored, err := b.Get(ctx, key, 0, chunk.MaxSize)
	if storedSum := md5.Sum(stored); err == nil && !bytes.Equal(storedSum[:], sum.Sum(nil)) {
		return fs.ErrExist
	}
	return err
}

// Get implements [store.Bucket].
func (b *Bucket) Get(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var opts minio.GetObjectOptions
	if err := opts.SetRange(offset, offset+max(length, 2)-1); err != nil {
		return nil, err
	}
	body, _, _, err := b.client.GetObject(ctx, b.name, b.prefix+key, opts)
	if minio.ToErrorResponse(err).StatusCode == http.StatusRequestedRangeNotSatisfiable {
		return nil, nil // the object is shorter
	} else if err != nil {
		return nil, describe("read", key, err)
	}
	defer func() { _ = body.Close() }() // it was only read
	data, err := io.ReadAll(io.LimitReader(body, length))
	return data, describe("read", key, err)
}

// List implements [store.Bucket].
func (b *Bucket) List(ctx context.Context, folder string) (entries []store.Entry, err error) {
	ctx, cancel := context.WithTimeout(ctx, putTimeout)
	defer cancel()
	prefix := b.prefix
	if folder != "" {
		prefix += folder + "/"
	}
	for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix}) {
		if object.Err != nil {
			return nil, describe("list", folder+"/", object.Err)
		}
		if len(entries) == maxEntries {
			return nil, fmt.Errorf("list %s/ in the bucket: more than %d entries", folder, maxEntries)
		}
		name, isFolder := strings.CutSuffix(strings.TrimPrefix(object.Key, prefix), "/")
		if name != "" { // some servers list the folder itself
			entries = append(entries, store.Entry{Name: name, Size: object.Size, Folder: isFolder})
		}
	}
	return entries, describe("list", folder+"/", ctx.Err()) // the iterator ends without an error when ctx does
}

// Delete implements [store.Bucket].
func (b *Bucket) Delete(ctx context.Context, key string) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := b.client.RemoveObject(ctx, b.name, b.prefix+key, minio.RemoveObjectOptions{})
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
