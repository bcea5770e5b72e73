-- Creating a stream reads none of the account's others: triggers count them, also for older programs.
-- +goose Up
ALTER TABLE accounts ADD COLUMN stream_count BIGINT NOT NULL DEFAULT 0;
-- +goose StatementBegin
CREATE TRIGGER stream_added AFTER INSERT ON streams BEGIN
    UPDATE accounts SET stream_count = stream_count + 1 WHERE scope = NEW.scope;
END;
-- +goose StatementEnd
-- +goose StatementBegin
CREATE TRIGGER stream_removed AFTER DELETE ON streams BEGIN
    UPDATE accounts SET stream_count = stream_count - 1 WHERE scope = OLD.scope;
END;
-- +goose StatementEnd
UPDATE accounts SET stream_count = (SELECT COUNT(*) FROM streams WHERE streams.scope = accounts.scope);

-- +goose Down
DROP TRIGGER stream_removed;
DROP TRIGGER stream_added;
ALTER TABLE accounts DROP COLUMN stream_count;
