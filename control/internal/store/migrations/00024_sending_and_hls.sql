-- What an account may send, and when a stream is offered as HLS. NULL = no limit, and always, as older programs leave it.
-- +goose Up
ALTER TABLE accounts ADD COLUMN max_broadcasts BIGINT;
ALTER TABLE accounts ADD COLUMN max_publish_bps BIGINT;
ALTER TABLE streams ADD COLUMN hls_access TEXT;

-- +goose Down
ALTER TABLE streams DROP COLUMN hls_access;
ALTER TABLE accounts DROP COLUMN max_publish_bps;
ALTER TABLE accounts DROP COLUMN max_broadcasts;
