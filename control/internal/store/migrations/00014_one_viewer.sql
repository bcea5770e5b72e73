-- Whether only one viewer may watch from each seat. NULL = no, as older programs leave it.
-- +goose Up
ALTER TABLE accounts ADD COLUMN one_viewer BIGINT;
ALTER TABLE streams ADD COLUMN one_viewer BIGINT;

-- +goose Down
ALTER TABLE streams DROP COLUMN one_viewer;
ALTER TABLE accounts DROP COLUMN one_viewer;
