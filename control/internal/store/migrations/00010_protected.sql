-- Streams that relays pull over two routes. NULL = not protected, as older programs leave it.
-- +goose Up
ALTER TABLE streams ADD COLUMN protected BIGINT;

-- +goose Down
ALTER TABLE streams DROP COLUMN protected;
