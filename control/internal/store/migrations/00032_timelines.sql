-- The recordings of shows, which join runs. Package shows has the rules.
-- +goose Up
-- began_ms never changes, since pages are ordered by it. due: it has changed, and may have ended.
-- announced_ms: the last frame when timeline.ready was last sent, or was no news; 0 = never.
CREATE TABLE timelines (
    id           TEXT PRIMARY KEY,
    scope        TEXT NOT NULL,
    owner        TEXT NOT NULL,
    began_ms     BIGINT NOT NULL,
    due          BIGINT NOT NULL,
    announced_ms BIGINT NOT NULL
);
CREATE INDEX timelines_by_scope ON timelines (scope, began_ms, id);
CREATE INDEX timelines_by_owner ON timelines (owner, began_ms, id);
CREATE INDEX timelines_due ON timelines (id) WHERE due = 1;

-- What an archive has of a run in a timeline. name: the archive's own id of the timeline; '' = the archive reports no timelines,
-- so the run stands for one.
CREATE TABLE timeline_parts (
    recording   TEXT NOT NULL,
    archive     TEXT NOT NULL,
    name        TEXT NOT NULL,
    timeline    TEXT NOT NULL,
    open        BIGINT NOT NULL,
    first_ms    BIGINT NOT NULL,
    last_ms     BIGINT NOT NULL,
    position_ms BIGINT NOT NULL,
    duration_ms BIGINT NOT NULL,
    PRIMARY KEY (recording, archive, name),
    FOREIGN KEY (recording, archive) REFERENCES recordings (id, archive) ON DELETE CASCADE
);
CREATE INDEX timeline_parts_by_timeline ON timeline_parts (timeline);
CREATE INDEX timeline_parts_by_name ON timeline_parts (name, archive);

-- Until its archive reports its timelines, each run stands for one.
INSERT INTO timelines (id, scope, owner, began_ms, due, announced_ms)
SELECT 'tl_' || SUBSTR(id, 4), MIN(scope), MIN(owner), MIN(first_ms), 0, MAX(last_ms) FROM recordings GROUP BY id;
INSERT INTO timeline_parts (recording, archive, name, timeline, open, first_ms, last_ms, position_ms, duration_ms)
SELECT id, archive, '', 'tl_' || SUBSTR(id, 4), live, first_ms, last_ms, 0, last_ms - first_ms FROM recordings;

-- This row is only a lock, for the reports of different archives about one timeline.
INSERT INTO revisions (name, value) VALUES ('timelines', 1);

-- +goose Down
DELETE FROM revisions WHERE name = 'timelines';
DROP TABLE timeline_parts;
DROP TABLE timelines;
