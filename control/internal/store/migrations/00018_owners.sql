-- Whose a name and a recording are, and what archives have and are to delete. Package ownership explains it.
-- +goose Up
-- recorded_ms: when recording was last switched on; NULL = unknown. opens_ms: no token is issued before; NULL = at once.
ALTER TABLE streams ADD COLUMN recorded_ms BIGINT;
ALTER TABLE streams ADD COLUMN opens_ms BIGINT;

CREATE TABLE deleted_streams (
    id         TEXT PRIMARY KEY,
    scope      TEXT NOT NULL,
    namespace  TEXT NOT NULL,
    created_ms BIGINT NOT NULL,
    deleted_ms BIGINT NOT NULL
);
CREATE INDEX deleted_streams_by_scope ON deleted_streams (scope, deleted_ms);

CREATE TABLE deleted_accounts (
    scope               TEXT PRIMARY KEY,
    max_recording_bytes BIGINT,
    max_recording_age_s BIGINT,
    deleted_ms          BIGINT NOT NULL
);

-- pending: relays may not have scope_rev yet. ends_ms: NULL until archives have routes_rev, too.
-- closed_rev is the scope file's revision that closed the tokens of a stream deleted there; 0 = it had none.
CREATE TABLE handovers (
    scope      TEXT NOT NULL REFERENCES accounts (scope) ON DELETE CASCADE,
    namespace  TEXT NOT NULL,
    at_ms      BIGINT NOT NULL,
    scope_rev  BIGINT NOT NULL,
    routes_rev BIGINT NOT NULL,
    pending    BIGINT NOT NULL,
    ends_ms    BIGINT,
    closed_rev BIGINT NOT NULL DEFAULT 0,
    PRIMARY KEY (scope, namespace)
);

CREATE TABLE archives (
    id      TEXT PRIMARY KEY,
    host    TEXT NOT NULL,
    epoch   TEXT NOT NULL,
    seq     BIGINT NOT NULL,
    applied BIGINT NOT NULL,
    seen_ms BIGINT NOT NULL
);

-- owner: a stream's id, or the scope. ordered_by: who wants it deleted; '' = nobody.
CREATE TABLE recordings (
    id         TEXT NOT NULL,
    archive    TEXT NOT NULL REFERENCES archives (id) ON DELETE CASCADE,
    epoch      TEXT NOT NULL,
    scope      TEXT NOT NULL,
    owner      TEXT NOT NULL,
    broadcast  TEXT NOT NULL,
    run        TEXT NOT NULL,
    began_ms   BIGINT NOT NULL,
    live       BIGINT NOT NULL,
    first_ms   BIGINT NOT NULL,
    last_ms    BIGINT NOT NULL,
    bytes      BIGINT NOT NULL,
    ordered_by TEXT NOT NULL,
    PRIMARY KEY (id, archive)
);
CREATE INDEX recordings_by_scope ON recordings (scope, began_ms, id, archive);
CREATE INDEX recordings_by_owner ON recordings (owner, began_ms, id, archive);
CREATE INDEX recordings_to_delete ON recordings (archive) WHERE ordered_by <> '';

-- target: the id of a recording or a stream, or a scope.
CREATE TABLE deletion_orders (
    target     TEXT PRIMARY KEY,
    at_ms      BIGINT NOT NULL,
    routes_rev BIGINT NOT NULL,
    ordered_by TEXT NOT NULL
);
CREATE INDEX deletion_orders_by_time ON deletion_orders (at_ms);

-- +goose Down
DROP TABLE deletion_orders;
DROP TABLE recordings;
DROP TABLE archives;
DROP TABLE handovers;
DROP TABLE deleted_accounts;
DROP TABLE deleted_streams;
ALTER TABLE streams DROP COLUMN opens_ms;
ALTER TABLE streams DROP COLUMN recorded_ms;
