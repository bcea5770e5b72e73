-- How many wait ahead is then read from the index alone.

-- +goose Up
CREATE INDEX waiting_blocks_by_stream ON waiting_blocks (stream, block, waiting);

-- +goose Down
DROP INDEX waiting_blocks_by_stream;
