-- The audit trail. Ids rise with time.
-- +goose Up
CREATE TABLE changes (
    id       TEXT PRIMARY KEY,
    at_ms    BIGINT NOT NULL,
    who      TEXT NOT NULL,
    operator BIGINT NOT NULL,
    call     TEXT NOT NULL,
    target   TEXT NOT NULL,
    origin   TEXT NOT NULL,
    details  TEXT NOT NULL
);
CREATE INDEX changes_by_operator ON changes (operator, id);

-- +goose Down
DROP TABLE changes;
