-- Twin archives both report each run, which is stored once.
-- +goose Up
-- role: 0 = the archive has recorded the run; 1 = a twin has; 2 = the archive is silent, and the report of a twin counts instead.
ALTER TABLE recordings ADD COLUMN role BIGINT NOT NULL DEFAULT 0;
CREATE INDEX recordings_by_archive ON recordings (archive, role);

-- +goose Down
DROP INDEX recordings_by_archive;
ALTER TABLE recordings DROP COLUMN role;
