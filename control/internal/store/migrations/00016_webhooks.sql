-- The webhooks of accounts, and the events that wait for them. Package webhook explains it.
-- +goose Up
CREATE TABLE webhooks (
    id         TEXT PRIMARY KEY,
    scope      TEXT NOT NULL REFERENCES accounts (scope) ON DELETE CASCADE,
    name       TEXT NOT NULL,
    url        TEXT NOT NULL,
    secret     TEXT NOT NULL,
    created_ms BIGINT NOT NULL,
    queued     BIGINT NOT NULL,
    settled    BIGINT NOT NULL,
    sent       BIGINT NOT NULL,
    dropped    BIGINT NOT NULL,
    sent_ms    BIGINT NOT NULL,
    failure    TEXT NOT NULL,
    failed_ms  BIGINT NOT NULL
);
CREATE INDEX webhooks_by_scope ON webhooks (scope);

CREATE TABLE webhook_events (
    webhook TEXT NOT NULL REFERENCES webhooks (id) ON DELETE CASCADE,
    seq     BIGINT NOT NULL,
    id      TEXT NOT NULL,
    body    TEXT NOT NULL,
    PRIMARY KEY (webhook, seq)
);

-- What accounts have been told about their limits.
CREATE TABLE limit_notices (
    scope  TEXT NOT NULL REFERENCES accounts (scope) ON DELETE CASCADE,
    what   TEXT NOT NULL,
    level  BIGINT NOT NULL,
    most   BIGINT NOT NULL,
    period BIGINT NOT NULL,
    PRIMARY KEY (scope, what)
);

-- +goose Down
DROP TABLE limit_notices;
DROP TABLE webhook_events;
DROP TABLE webhooks;
