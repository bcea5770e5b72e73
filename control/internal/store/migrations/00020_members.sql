-- Relays that have joined the fleet, and the tickets with which others can.
-- +goose Up
CREATE TABLE join_tickets (
    secret_hash TEXT PRIMARY KEY,
    region      TEXT NOT NULL,
    expires_ms  BIGINT NOT NULL
);

-- A removed member keeps its row, so that it can be told from one that a restored store does not know.
CREATE TABLE members (
    secret_hash TEXT PRIMARY KEY,
    id          TEXT NOT NULL,
    region      TEXT NOT NULL,
    url         TEXT NOT NULL,
    public_key  TEXT NOT NULL,
    certificate TEXT NOT NULL,
    joined_ms   BIGINT NOT NULL,
    removed_ms  BIGINT
);
CREATE UNIQUE INDEX members_by_id ON members (id) WHERE removed_ms IS NULL;

-- +goose Down
DROP TABLE members;
DROP TABLE join_tickets;
