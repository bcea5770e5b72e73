package up

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

// bucketSecret is the file in which a move keeps the secret of the access key.
const bucketSecret = "secrets/s3.key"

// Bucket has the archive's settings in the table s3.
type Bucket struct {
	URL, Region, AccessKey, SecretKey, Root string
	Role                                    bool
}

// values returns the settings that are given, by their keys, without the secret.
func (b Bucket) values() plan.Values {
	all := plan.Values{"s3.url": b.URL, "s3.region": b.Region, "s3.access_key": b.AccessKey, "s3.root": b.Root, "s3.role": b.Role}
	maps.DeleteFunc(all, func(_ string, value any) bool { return value == "" || value == false })
	return all
}

func (m *mover) archiveFolder() string {
	folder, _ := exampleServer(m.before.Settings, m.options.Folder)[plan.ArchivePart].Merged().Get("folder").(string)
	return folder
}

// checkBucket has the archive try the bucket, unless the settings have it already.
func (m *mover) checkBucket(ctx context.Context) error {
	switch current := m.before.Archive.Get("s3.url"); {
	case m.Bucket.URL == "" || current == m.Bucket.URL:
		return nil
	case current != nil:
		return errors.New("the recordings are in another bucket already: copy its objects, and then change archive.s3.url")
	}
	values := m.Bucket.values()
	values["folder"] = m.archiveFolder()
	if m.Bucket.SecretKey != "" {
		values["s3.secret_key"] = m.Bucket.SecretKey
	}
	probe := parts.Command{Bin: m.options.Bin, Program: "moqmesh-archive", Args: []string{"probe"}}
	for key, value := range values {
		probe.Settings = append(probe.Settings, fmt.Sprintf("MOQMESH_ARCHIVE_%s=%v", strings.ToUpper(strings.ReplaceAll(key, ".", "_")), value))
	}
	if err := probe.Run(ctx); err != nil {
		return fmt.Errorf("the bucket: %w", err)
	}
	return nil
}

func (m *mover) moveRecordings(ctx context.Context) error {
	edit := func(settings *config.Editor) error {
		if m.before.Archive.Get("s3.url") != nil {
			return nil
		}
		values := m.Bucket.values()
		if m.Bucket.SecretKey != "" {
			if err := m.options.Folder.Write(bucketSecret, m.Bucket.SecretKey); err != nil {
				return err
			}
			values["s3.secret_key_file"] = m.options.Folder.Path(bucketSecret)
		}
		for _, key := range slices.Sorted(maps.Keys(values)) {
			if err := settings.Set(plan.ArchivePart+"."+key, values[key]); err != nil {
				return err
			}
		}
		return nil
	}
	return m.change(ctx, edit, func() bool {
		_, err := os.Stat(filepath.Join(m.archiveFolder(), "archive.bucket")) // it ties the folder to the bucket
		return err == nil
	})
}
