-- +goose Up
-- aired_ms: when the event's run was last known to be live.
ALTER TABLE timed_events ADD COLUMN aired_ms BIGINT;

-- +goose Down
ALTER TABLE timed_events DROP COLUMN aired_ms;
