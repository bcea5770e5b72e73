-- +goose Up
-- since_ms: for a row that stands for tokens which a restored store has no record of, when the first was issued; NULL = at any time.
ALTER TABLE closed ADD COLUMN since_ms BIGINT;

-- +goose Down
ALTER TABLE closed DROP COLUMN since_ms;
