-- An account may have several keys, be suspended, and have limits; NULL = none.
-- +goose Up
ALTER TABLE accounts ADD COLUMN suspended_ms BIGINT;
ALTER TABLE accounts ADD COLUMN max_streams BIGINT;
ALTER TABLE accounts ADD COLUMN max_viewers BIGINT;
ALTER TABLE accounts ADD COLUMN max_month_bytes BIGINT;

-- The key that an account was created with stays in its row, where older programs look for it.
CREATE TABLE account_keys (
    id          TEXT PRIMARY KEY,
    scope       TEXT NOT NULL REFERENCES accounts (scope) ON DELETE CASCADE,
    name        TEXT NOT NULL,
    secret_hash TEXT NOT NULL UNIQUE,
    created_ms  BIGINT NOT NULL
);
CREATE INDEX account_keys_by_scope ON account_keys (scope, created_ms);

-- +goose Down
DROP TABLE account_keys;
ALTER TABLE accounts DROP COLUMN max_month_bytes;
ALTER TABLE accounts DROP COLUMN max_viewers;
ALTER TABLE accounts DROP COLUMN max_streams;
ALTER TABLE accounts DROP COLUMN suspended_ms;
