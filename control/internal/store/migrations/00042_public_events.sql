-- +goose Up
-- public: the stream was public when the event was posted.
ALTER TABLE timed_events ADD COLUMN public BIGINT NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE timed_events DROP COLUMN public;
