-- What was measured about streams and their viewers. Package quality explains it. Backups leave these tables out. A stream can
-- have too many rows to delete in one transaction, so they do not refer to streams and are swept.
-- +goose Up

-- The bytes that a stream's rows take, by their room. Whoever changes those rows locks this one first.
CREATE TABLE evidence_sizes (
    stream           TEXT PRIMARY KEY,
    scope            TEXT NOT NULL,
    stream_bytes     BIGINT NOT NULL,
    viewer_bytes     BIGINT NOT NULL,
    unverified_bytes BIGINT NOT NULL
);

CREATE TABLE evidence_hours (
    stream  TEXT NOT NULL,
    hour_ms BIGINT NOT NULL,
    node    TEXT NOT NULL,
    scope   TEXT NOT NULL,
    last_ms BIGINT NOT NULL,
    bytes   BIGINT NOT NULL,
    series  TEXT NOT NULL,
    PRIMARY KEY (stream, hour_ms, node)
);
CREATE INDEX evidence_hours_by_time ON evidence_hours (hour_ms);
CREATE INDEX evidence_hours_by_scope ON evidence_hours (scope, hour_ms);

CREATE TABLE evidence_viewers (
    stream        TEXT NOT NULL,
    subject       TEXT NOT NULL,
    first_ms      BIGINT NOT NULL,
    last_ms       BIGINT NOT NULL,
    version       BIGINT NOT NULL,
    due_ms        BIGINT NOT NULL,
    judged_ms     BIGINT NOT NULL,
    suspect       BIGINT NOT NULL,
    place         TEXT NOT NULL,
    fault_from_ms BIGINT NOT NULL,
    fault_to_ms   BIGINT NOT NULL,
    faults        TEXT NOT NULL,
    scope         TEXT NOT NULL,
    unverified    BIGINT NOT NULL,
    bytes         BIGINT NOT NULL,
    sessions      TEXT NOT NULL,
    players       TEXT NOT NULL,
    PRIMARY KEY (stream, subject)
);
CREATE INDEX evidence_viewers_by_time ON evidence_viewers (stream, last_ms, subject, first_ms, unverified);
CREATE INDEX evidence_viewers_by_scope ON evidence_viewers (scope, unverified, last_ms);
CREATE INDEX evidence_viewers_faulty ON evidence_viewers (stream, last_ms, subject, first_ms, fault_from_ms, fault_to_ms, suspect, place)
    WHERE place <> '' OR suspect = 1;
CREATE INDEX evidence_viewers_by_place ON evidence_viewers (stream, place, fault_to_ms, fault_from_ms, unverified) WHERE place <> '';
CREATE INDEX evidence_viewers_due ON evidence_viewers (due_ms) WHERE due_ms > 0;

-- +goose Down
DROP TABLE evidence_viewers;
DROP TABLE evidence_hours;
DROP TABLE evidence_sizes;
