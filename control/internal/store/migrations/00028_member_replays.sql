-- The streams whose replays members may carry, because viewers there may rewind them.
-- anonymous: only such viewers were seen, so only public recordings are meant.
-- +goose Up
CREATE TABLE member_replays (
    stream    TEXT NOT NULL REFERENCES streams (id) ON DELETE CASCADE,
    anonymous BIGINT NOT NULL,
    until_ms  BIGINT NOT NULL,
    PRIMARY KEY (stream, anonymous)
);

-- +goose Down
DROP TABLE member_replays;
