-- A new member is offered to viewers once another relay has reached it. NULL = one has, or it joined under an earlier release.
-- +goose Up
ALTER TABLE members ADD COLUMN unreached BIGINT;

-- +goose Down
ALTER TABLE members DROP COLUMN unreached;
