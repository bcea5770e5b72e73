-- Secrets with which encoders publish one stream each.
-- +goose Up
CREATE TABLE stream_keys (
    id          TEXT PRIMARY KEY,
    stream      TEXT NOT NULL REFERENCES streams (id) ON DELETE CASCADE,
    name        TEXT NOT NULL,
    secret_hash TEXT NOT NULL UNIQUE,
    created_ms  BIGINT NOT NULL
);
CREATE INDEX stream_keys_by_stream ON stream_keys (stream, created_ms);

-- +goose Down
DROP TABLE stream_keys;
