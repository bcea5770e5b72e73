-- Whether archives record a stream and its viewers may rewind, and how much of an account's recordings is kept.
-- NULL = no, and the archive's own limits, as older programs leave it.
-- +goose Up
ALTER TABLE streams ADD COLUMN recorded BIGINT;
ALTER TABLE streams ADD COLUMN rewind BIGINT;
ALTER TABLE accounts ADD COLUMN max_recording_bytes BIGINT;
ALTER TABLE accounts ADD COLUMN max_recording_age_s BIGINT;

-- +goose Down
ALTER TABLE accounts DROP COLUMN max_recording_age_s;
ALTER TABLE accounts DROP COLUMN max_recording_bytes;
ALTER TABLE streams DROP COLUMN rewind;
ALTER TABLE streams DROP COLUMN recorded;
