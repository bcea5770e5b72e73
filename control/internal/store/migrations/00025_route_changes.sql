-- Which stream each recent revision of the routes has changed, so that instances need to read only that one.
-- Older programs add no rows, and instances read all streams wherever a row is missing.
-- +goose Up
CREATE TABLE route_changes (
    after_rev BIGINT PRIMARY KEY,
    rev       BIGINT NOT NULL,
    scope     TEXT NOT NULL,
    namespace TEXT NOT NULL
);

-- +goose Down
DROP TABLE route_changes;
