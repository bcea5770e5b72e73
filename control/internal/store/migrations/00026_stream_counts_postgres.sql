-- Creating a stream reads none of the account's others: triggers count them, also for older programs, and the streams below a
-- name are a range of an index in the order of bytes.
-- +goose Up
ALTER TABLE accounts ADD COLUMN stream_count BIGINT NOT NULL DEFAULT 0;
CREATE INDEX streams_by_name ON streams (scope, namespace COLLATE "C");

-- +goose StatementBegin
CREATE FUNCTION stream_added() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE accounts SET stream_count = stream_count + added.n
        FROM (SELECT scope, COUNT(*) AS n FROM new_streams GROUP BY scope) AS added WHERE accounts.scope = added.scope;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER stream_added AFTER INSERT ON streams REFERENCING NEW TABLE AS new_streams FOR EACH STATEMENT EXECUTE FUNCTION stream_added();

-- +goose StatementBegin
CREATE FUNCTION stream_removed() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE accounts SET stream_count = stream_count - gone.n
        FROM (SELECT scope, COUNT(*) AS n FROM gone_streams GROUP BY scope) AS gone WHERE accounts.scope = gone.scope;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER stream_removed AFTER DELETE ON streams REFERENCING OLD TABLE AS gone_streams FOR EACH STATEMENT EXECUTE FUNCTION stream_removed();

UPDATE accounts SET stream_count = (SELECT COUNT(*) FROM streams WHERE streams.scope = accounts.scope);

-- +goose Down
DROP FUNCTION stream_removed CASCADE;
DROP FUNCTION stream_added CASCADE;
DROP INDEX streams_by_name;
ALTER TABLE accounts DROP COLUMN stream_count;
