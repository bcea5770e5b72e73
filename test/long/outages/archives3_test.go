//go:build e2e && long

package outages

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/archive/archivetest"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/tests3"
)

func openBucket(t *testing.T, url, secret string) *archivetest.Bucket {
	return archivetest.OpenBucket(t, archivetest.S3{URL: url, Region: tests3.Region, AccessKey: tests3.AccessKey, SecretKey: secret})
}

func content(text string) *io.SectionReader {
	return io.NewSectionReader(strings.NewReader(text), 0, int64(len(text)))
}

// TestBucketRules holds a real server to what the store expects of its Bucket.
func TestBucketRules(t *testing.T) {
	url := tests3.Start(t).URL("site/1")
	b, ctx := openBucket(t, url, tests3.SecretKey), t.Context()
	const key = "a%2Fb~/run/chunk"
	get := func(offset, length int64) string {
		data, err := b.Get(ctx, key, offset, length)
		return fmt.Sprint(string(data), " ", err)
	}
	_, missing := b.Get(ctx, key, 0, 1)
	first, again, other := b.Put(ctx, key, content("0123456789"), false), b.Put(ctx, key, content("0123456789"), false), b.Put(ctx, key, content("other"), false)
	if !errors.Is(missing, fs.ErrNotExist) || first != nil || again != nil || !errors.Is(other, fs.ErrExist) {
		t.Errorf("missing: %v; first: %v; again: %v; other: %v", missing, first, again, other)
	}
	if got, want := []string{get(0, 1), get(2, 3), get(8, 100), get(10, 5)}, []string{"0 <nil>", "234 <nil>", "89 <nil>", " <nil>"}; !slices.Equal(got, want) {
		t.Errorf("ranges: %q", got)
	}
	if err := b.Put(ctx, key, content("new"), true); err != nil || get(0, 100) != "new <nil>" {
		t.Errorf("replaced: %v, %s", err, get(0, 100))
	}
	for folder, want := range map[string][]archivetest.Entry{"a%2Fb~": {{Name: "run", Folder: true}}, "a%2Fb~/run": {{Name: "chunk", Size: 3}}, "none": nil} {
		if got, err := b.List(ctx, folder); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s has %+v, %v", folder, got, err)
		}
	}
	if err := errors.Join(b.Delete(ctx, key), b.Delete(ctx, key)); err != nil || !strings.Contains(get(0, 1), fs.ErrNotExist.Error()) {
		t.Errorf("deleted: %v, %s", err, get(0, 1))
	}
	if _, err := openBucket(t, url, "wrong").List(ctx, ""); err == nil || strings.Contains(err.Error(), "wrong") {
		t.Errorf("with a wrong key: %v", err)
	}
}

// TestArchiveOnS3 stops the server for five minutes. Afterwards a second archive is refused, and a new machine replays every frame
// from the bucket alone.
func TestArchiveOnS3(t *testing.T) {
	t.Parallel()
	weed, f := tests3.Start(t), testfleet.New(t, testfleet.Options{NoAPI: true, Edges: 1})
	edge, archive, metrics := f.Edges[0], f.Archive, f.Archive.InternalURL("/metrics")
	f.RecordNoise()
	archive.Set(testfleet.Settings{"s3.url": weed.URL("site/1"), "s3.access_key": tests3.AccessKey, "s3.secret_key": tests3.SecretKey})
	f.StartRelays(t)
	f.Start(t, archive)
	n := testfleet.PublishNoise(t, f.Origin)
	n.During(t, func() {
		f.AwaitGroups(t, 350)
		weed.Stop()
		time.Sleep(5 * time.Minute)
		archive.AwaitLog(t, "archive cannot upload")
		weed.Run()
	})
	recording := n.End(t, archive)
	testfleet.Await(t, metrics, "moqmesh_archive_upload_backlog 0\n")
	second := archive.Command(t, "--folder", "second", "--internal-listen", testproc.FreeAddr(t))
	testproc.Start(t, "second", second).AwaitLog(t, "another archive uses it")
	verify := f.Command("moqmesh-archive", "verify", "--s3-url", weed.URL("site/1"), "--s3-access-key", tests3.AccessKey, "--s3-secret-key", tests3.SecretKey)
	if out, err := verify.CombinedOutput(); err != nil || strings.HasPrefix(string(out), "0 ") {
		t.Errorf("verify of the bucket: %v\n%s", err, out)
	}
	testproc.Terminate(t, archive.Process)
	if err := os.RemoveAll(f.Folder.Path("recordings")); err != nil {
		t.Fatal(err)
	}
	f.Start(t, archive)
	testfleet.Await(t, edge.URL("/announced/cam/.rewind"), recording.Run)
	n.ExpectReplay(t, edge, recording.Path)
}
