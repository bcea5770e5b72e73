-- The answers to calls with an Idempotency-Key, for their retries.
-- id: a hash of the caller and the key. owner: the caller, who has one limit for frequent calls and one for others.
-- answer: encrypted with the caller's credential, which the store does not have.
-- +goose Up
CREATE TABLE receipts (
    id         TEXT PRIMARY KEY,
    owner      TEXT NOT NULL,
    frequent   BIGINT NOT NULL,
    answer     TEXT NOT NULL,
    expires_ms BIGINT NOT NULL
);
CREATE INDEX receipts_by_owner ON receipts (owner, frequent, expires_ms);
CREATE INDEX receipts_by_expiry ON receipts (expires_ms);

-- +goose Down
DROP TABLE receipts;
