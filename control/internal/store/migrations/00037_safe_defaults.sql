-- Streams and accounts for which nobody has chosen get the defaults of new ones.
-- +goose Up
-- The API logs the streams that lose HLS, and deletes these notes.
INSERT INTO notes (name, value, at_ms)
    SELECT 'lost HLS ' || s.id, s.id, 0 FROM streams AS s JOIN accounts AS a ON a.scope = s.scope
    WHERE COALESCE(s.hls_access, '') = ''
        AND (s.seats IS NOT NULL OR s.public = 0 AND COALESCE(s.one_viewer, 0) + COALESCE(a.one_viewer, 0) > 0);
UPDATE streams SET hls_access = 'unless_limited' WHERE COALESCE(hls_access, '') = '';
UPDATE revisions SET value = value + 1 WHERE name IN ('scope', 'routes') AND EXISTS (SELECT 1 FROM streams);

-- An account keeps what it transcodes now. It stays without a limit if the audit trail shows that an operator has asked for that,
-- as "moqmesh up" does for its first account.
UPDATE accounts SET max_transcoded_streams = (SELECT COUNT(*) FROM streams WHERE streams.scope = accounts.scope AND transcoded <> 0)
    WHERE max_transcoded_streams IS NULL AND 'accounts/' || scope NOT IN (
        SELECT target FROM changes WHERE operator <> 0 AND details LIKE '%"max_transcoded_streams":null%');

-- +goose Down
DELETE FROM notes WHERE name LIKE 'lost HLS %';
