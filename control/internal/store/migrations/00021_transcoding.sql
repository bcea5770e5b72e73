-- Whether a stream is transcoded, and how many of an account's streams may be.
-- NULL = no, and no limit, as older programs leave it.
-- +goose Up
ALTER TABLE streams ADD COLUMN transcoded BIGINT;
ALTER TABLE accounts ADD COLUMN max_transcoded_streams BIGINT;

-- +goose Down
ALTER TABLE accounts DROP COLUMN max_transcoded_streams;
ALTER TABLE streams DROP COLUMN transcoded;
