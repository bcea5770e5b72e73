-- Which recordings of a public stream anybody may watch. Package ownership has the rule.
-- A stream that is public already has no private periods, so its recordings stay open.
-- +goose Up
-- private_ms: when the stream was last made private; NULL = it has been since its creation.
-- restricted: its anonymous viewers reach only the recordings that the scope file lists; NULL = no.
ALTER TABLE streams ADD COLUMN private_ms BIGINT;
ALTER TABLE streams ADD COLUMN restricted BIGINT;

CREATE TABLE private_periods (
    stream   TEXT NOT NULL REFERENCES streams (id) ON DELETE CASCADE,
    from_ms  BIGINT NOT NULL,
    until_ms BIGINT NOT NULL,
    PRIMARY KEY (stream, from_ms)
);

-- What an owner has chosen for one recording.
CREATE TABLE recording_choices (
    id     TEXT PRIMARY KEY,
    stream TEXT NOT NULL REFERENCES streams (id) ON DELETE CASCADE,
    public BIGINT NOT NULL,
    at_ms  BIGINT NOT NULL
);
CREATE INDEX recording_choices_by_stream ON recording_choices (stream);

INSERT INTO revisions (name, value) VALUES ('recordings', 1);

-- +goose Down
DELETE FROM revisions WHERE name = 'recordings';
DROP TABLE recording_choices;
DROP TABLE private_periods;
ALTER TABLE streams DROP COLUMN restricted;
ALTER TABLE streams DROP COLUMN private_ms;
