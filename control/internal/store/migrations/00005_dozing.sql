-- Who waits and has not asked for a while: no seat is kept for them, but their place is.
-- +goose Up
CREATE TABLE dozing (
    stream  TEXT NOT NULL REFERENCES streams (id) ON DELETE CASCADE,
    ticket  TEXT NOT NULL,
    place   BIGINT NOT NULL,
    seen_ms BIGINT NOT NULL,
    PRIMARY KEY (stream, ticket)
);
CREATE INDEX dozing_by_place ON dozing (stream, place);
CREATE INDEX dozing_by_seen ON dozing (seen_ms);
-- Who came back from there asks rarely, as pages do that are hidden.
ALTER TABLE waiting ADD COLUMN slow BIGINT NOT NULL DEFAULT 0;

-- +goose Down
ALTER TABLE waiting DROP COLUMN slow;
DROP TABLE dozing;
