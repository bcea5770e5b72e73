-- The region whose origin a stream's publishers use. NULL = home, as older programs leave it.
-- +goose Up
ALTER TABLE streams ADD COLUMN region TEXT;

-- +goose Down
ALTER TABLE streams DROP COLUMN region;
