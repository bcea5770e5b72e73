package store

import "context"

// LivePaths returns the paths of the streams that are live.
func (o OnAir) LivePaths(ctx context.Context) ([]string, error) {
	all, err := list(ctx, o.db.read, text, `SELECT scope || '/' || namespace FROM stream_status WHERE live <> 0`)
	return all, explain("read status of streams", err)
}
