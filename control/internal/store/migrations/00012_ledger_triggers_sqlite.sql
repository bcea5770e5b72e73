-- The names of deleted accounts and streams are kept, for a week unless there may be usage.
-- +goose Up
-- +goose StatementBegin
CREATE TRIGGER keep_account_name AFTER DELETE ON accounts BEGIN
    INSERT INTO usage_names (id, name, expires_ms) VALUES (OLD.scope, OLD.name,
        (SELECT unixepoch('now', '+7 days') * 1000 FROM revisions WHERE name = 'created before the ledger' AND value < OLD.created_ms))
        ON CONFLICT (id) DO UPDATE SET name = excluded.name;
END;
-- +goose StatementEnd
-- +goose StatementBegin
CREATE TRIGGER keep_stream_name AFTER DELETE ON streams BEGIN
    INSERT INTO usage_names (id, name, expires_ms) VALUES (OLD.id, OLD.namespace,
        (SELECT unixepoch('now', '+7 days') * 1000 FROM revisions WHERE name = 'created before the ledger' AND value < OLD.created_ms))
        ON CONFLICT (id) DO UPDATE SET name = excluded.name;
END;
-- +goose StatementEnd

-- +goose Down
DROP TRIGGER keep_stream_name;
DROP TRIGGER keep_account_name;
