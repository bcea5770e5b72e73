-- Usage by the hour and day. Package ledger explains it.
-- +goose Up
CREATE TABLE usage_sums (
    grain          BIGINT NOT NULL,
    start_ms       BIGINT NOT NULL,
    scope          TEXT NOT NULL,
    stream         TEXT NOT NULL,
    region         TEXT NOT NULL,
    kind           TEXT NOT NULL,
    sessions       BIGINT NOT NULL,
    duration_ms    BIGINT NOT NULL,
    sent_bytes     BIGINT NOT NULL,
    received_bytes BIGINT NOT NULL,
    PRIMARY KEY (grain, start_ms, scope, stream, region, kind)
);
CREATE INDEX usage_sums_by_scope ON usage_sums (grain, scope, start_ms);

CREATE TABLE link_sums (
    start_ms       BIGINT NOT NULL,
    node           TEXT NOT NULL,
    peer           TEXT NOT NULL,
    scope          TEXT NOT NULL,
    sent_bytes     BIGINT NOT NULL,
    received_bytes BIGINT NOT NULL,
    PRIMARY KEY (start_ms, node, peer, scope)
);

-- One row for each run of a relay, with a line for each of its open sessions.
CREATE TABLE usage_checkpoints (
    run       TEXT PRIMARY KEY,
    newest_ms BIGINT NOT NULL,
    sessions  TEXT NOT NULL
);

-- counted: NULL = the record counts whole, at its end; 1 = it is in usage_sums; 0 = an older program has stored it since
-- this step, and it counts nowhere yet.
ALTER TABLE usage_records ADD COLUMN counted BIGINT;
ALTER TABLE usage_records ADD COLUMN region TEXT;
CREATE INDEX usage_pending ON usage_records (id) WHERE counted = 0;
CREATE INDEX usage_whole_by_scope ON usage_records (scope, ended_ms) WHERE counted IS NULL;
CREATE INDEX usage_whole_by_time ON usage_records (ended_ms) WHERE counted IS NULL;

-- The names of deleted accounts and streams. That of one without usage expires.
CREATE TABLE usage_names (
    id         TEXT PRIMARY KEY,
    name       TEXT NOT NULL,
    expires_ms BIGINT
);
CREATE INDEX usage_names_by_expiry ON usage_names (expires_ms) WHERE expires_ms IS NOT NULL;

-- What is older than this time may have usage that the ledger has not seen.
INSERT INTO revisions (name, value)
    SELECT 'created before the ledger', COALESCE(MAX(created_ms), 0) FROM (SELECT created_ms FROM accounts UNION ALL SELECT created_ms FROM streams) AS made;

-- +goose Down
DELETE FROM revisions WHERE name = 'created before the ledger';
DROP TABLE usage_names;
DROP INDEX usage_whole_by_time;
DROP INDEX usage_whole_by_scope;
DROP INDEX usage_pending;
ALTER TABLE usage_records DROP COLUMN region;
ALTER TABLE usage_records DROP COLUMN counted;
DROP TABLE usage_checkpoints;
DROP TABLE link_sums;
DROP TABLE usage_sums;
