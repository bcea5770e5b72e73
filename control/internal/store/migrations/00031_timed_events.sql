-- The timed events that the API is publishing. time_ms is on the timestamps of the run; the other times are Unix times.
-- due_ms: the broadcast reaches time_ms. ends_ms: the event is over. paid_ms: the stream's rate limit has recovered from it.
-- +goose Up
CREATE TABLE timed_events (
    stream      TEXT NOT NULL REFERENCES streams (id) ON DELETE CASCADE,
    sequence    BIGINT NOT NULL,
    id          TEXT NOT NULL,
    type        TEXT NOT NULL,
    duration_ms BIGINT NOT NULL,
    run         TEXT NOT NULL,
    time_ms     BIGINT NOT NULL,
    due_ms      BIGINT NOT NULL,
    ends_ms     BIGINT NOT NULL,
    paid_ms     BIGINT NOT NULL,
    size        BIGINT NOT NULL,
    value       TEXT NOT NULL,
    PRIMARY KEY (stream, sequence),
    UNIQUE (stream, id)
);

-- +goose Down
DROP TABLE timed_events;
