-- What instances leave for each other, and for their next life, under a name.
-- +goose Up
CREATE TABLE notes (
    name  TEXT PRIMARY KEY,
    value TEXT NOT NULL,
    at_ms BIGINT NOT NULL
);

-- +goose Down
DROP TABLE notes;
