-- Whether streams are live, and their audience over time. Package onair explains it. Rows are saved in batches, which a
-- deleted stream must not fail, so they do not refer to streams and are pruned.
-- +goose Up
CREATE TABLE stream_status (
    stream       TEXT PRIMARY KEY,
    scope        TEXT NOT NULL,
    namespace    TEXT NOT NULL,
    live         BIGINT NOT NULL,
    since_ms     BIGINT NOT NULL,
    encoder      TEXT NOT NULL,
    viewers      BIGINT NOT NULL,
    peak         BIGINT NOT NULL,
    peak_ms      BIGINT NOT NULL,
    bitrate      BIGINT NOT NULL,
    open_ms      BIGINT NOT NULL,
    open_viewers BIGINT NOT NULL,
    open_bitrate BIGINT NOT NULL
);

CREATE TABLE stream_history (
    stream   TEXT NOT NULL,
    step_ms  BIGINT NOT NULL,
    start_ms BIGINT NOT NULL,
    viewers  BIGINT NOT NULL,
    bitrate  BIGINT NOT NULL,
    PRIMARY KEY (stream, step_ms, start_ms)
);
CREATE INDEX stream_history_by_time ON stream_history (step_ms, start_ms);

-- +goose Down
DROP TABLE stream_history;
DROP TABLE stream_status;
