-- The revision of the scopes at the time a token was closed, so that instances need to read only new rows.
-- NULL = unknown, as older programs and backups leave it.
-- +goose Up
ALTER TABLE closed ADD COLUMN after_rev BIGINT;
CREATE INDEX closed_by_revision ON closed (after_rev);

-- +goose Down
DROP INDEX closed_by_revision;
ALTER TABLE closed DROP COLUMN after_rev;
