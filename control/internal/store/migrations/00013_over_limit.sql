-- What happens to an account at a limit. NULL = new viewers are refused, as older programs do.
-- +goose Up
ALTER TABLE accounts ADD COLUMN over_limit TEXT;

-- +goose Down
ALTER TABLE accounts DROP COLUMN over_limit;
