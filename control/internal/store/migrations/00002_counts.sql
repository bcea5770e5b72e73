-- What is asked for with every viewer is kept as a count: the seats taken of a stream, and
-- how many wait in each hundred of places. The triggers of the next step keep them.
-- +goose Up

-- taken counts the seats with counted = 1. Those of streams without a limit are not: many
-- viewers who come at once would wait for that one row.
ALTER TABLE streams ADD COLUMN taken BIGINT NOT NULL DEFAULT 0;
ALTER TABLE seats ADD COLUMN counted BIGINT NOT NULL DEFAULT 0;
CREATE INDEX seats_by_counted ON seats (stream, counted);

CREATE TABLE waiting_blocks (
    stream  TEXT NOT NULL REFERENCES streams (id) ON DELETE CASCADE,
    block   BIGINT NOT NULL, -- place / 100
    waiting BIGINT NOT NULL,
    PRIMARY KEY (stream, block)
);
CREATE INDEX waiting_by_seen ON waiting (stream, seen_ms);

-- +goose Down
DROP INDEX waiting_by_seen;
DROP TABLE waiting_blocks;
DROP INDEX seats_by_counted;
ALTER TABLE seats DROP COLUMN counted;
ALTER TABLE streams DROP COLUMN taken;
