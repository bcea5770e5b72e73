-- Older programs may be at work on the same store. Their records wait for a newer one to count them, and the names
-- that they delete are kept, for a week unless there may be usage.
-- +goose Up
ALTER TABLE usage_records ALTER COLUMN counted SET DEFAULT 0;

-- +goose StatementBegin
CREATE FUNCTION keep_name() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO usage_names (id, name, expires_ms)
        VALUES (to_jsonb(OLD) ->> TG_ARGV[0], to_jsonb(OLD) ->> TG_ARGV[1],
            (SELECT EXTRACT(EPOCH FROM now() + INTERVAL '7 days') * 1000 FROM revisions WHERE name = 'created before the ledger' AND value < OLD.created_ms))
        ON CONFLICT (id) DO UPDATE SET name = excluded.name;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER keep_account_name AFTER DELETE ON accounts FOR EACH ROW EXECUTE FUNCTION keep_name('scope', 'name');
CREATE TRIGGER keep_stream_name AFTER DELETE ON streams FOR EACH ROW EXECUTE FUNCTION keep_name('id', 'namespace');

-- +goose Down
DROP TRIGGER keep_stream_name ON streams;
DROP TRIGGER keep_account_name ON accounts;
DROP FUNCTION keep_name;
ALTER TABLE usage_records ALTER COLUMN counted DROP DEFAULT;
