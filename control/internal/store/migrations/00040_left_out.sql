-- +goose Up
-- left_out_ms: the media that the run has after this part, and that is in no timeline.
ALTER TABLE timeline_parts ADD COLUMN left_out_ms BIGINT NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE timeline_parts DROP COLUMN left_out_ms;
