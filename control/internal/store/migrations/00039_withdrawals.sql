-- The changes that have taken access away. Archives keep a copy, from which a restored store learns of the later ones.
-- +goose Up
-- rev: the revision of the scope file that the change has made. until_ms: the expiry of a token; 0 = it is about something else.
CREATE TABLE withdrawals (
    kind     TEXT NOT NULL,
    scope    TEXT NOT NULL,
    stream   TEXT NOT NULL,
    id       TEXT NOT NULL,
    at_ms    BIGINT NOT NULL,
    until_ms BIGINT NOT NULL,
    rev      BIGINT NOT NULL,
    PRIMARY KEY (kind, scope, stream, id)
);
CREATE INDEX withdrawals_by_rev ON withdrawals (rev);

-- unconfirmed: the stream was public in the backup that the store was restored from, and is private until that is confirmed.
ALTER TABLE streams ADD COLUMN unconfirmed BIGINT;
CREATE INDEX streams_unconfirmed ON streams (id) WHERE unconfirmed <> 0;

-- +goose Down
DROP INDEX streams_unconfirmed;
ALTER TABLE streams DROP COLUMN unconfirmed;
DROP TABLE withdrawals;
