-- Ingests, archives and HLS servers, and the live streams that nobody records. Package services explains it.

-- +goose Up
-- report: its last one, as JSON. refused_ms: when its key was last refused. tokens: the ids with which it is read, one a line.
CREATE TABLE services (
    id         TEXT PRIMARY KEY,
    report     TEXT NOT NULL,
    seen_ms    BIGINT NOT NULL,
    refused_ms BIGINT NOT NULL DEFAULT 0,
    tokens_ms  BIGINT NOT NULL DEFAULT 0,
    tokens     TEXT NOT NULL DEFAULT ''
);

ALTER TABLE stream_status ADD COLUMN unrecorded BIGINT;
CREATE INDEX stream_status_unrecorded ON stream_status (scope, namespace) WHERE unrecorded = 1;
CREATE INDEX recordings_live ON recordings (owner, archive) WHERE live = 1;

-- +goose Down
DROP INDEX recordings_live;
DROP INDEX stream_status_unrecorded;
ALTER TABLE stream_status DROP COLUMN unrecorded;
DROP TABLE services;
