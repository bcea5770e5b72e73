-- What a token reaches and who issued it. Package rights has the rule.
-- +goose Up
-- issuer: the id of the account's key; 'unknown' = any of them; NULL = none.
-- since_ms: when the first token of a ticket was issued; NULL = the token is no ticket.
-- shows: what it reaches beyond the settings of its stream; NULL = nothing.
ALTER TABLE tokens ADD COLUMN issuer TEXT;
ALTER TABLE tokens ADD COLUMN since_ms BIGINT;
ALTER TABLE tokens ADD COLUMN shows TEXT;
UPDATE tokens SET issuer = 'unknown' WHERE SUBSTR(subject, 1, 10) <> 'vw_public_' AND (publisher = 0 OR SUBSTR(subject, 1, 4) <> 'key_');
UPDATE tokens SET since_ms = issued_ms WHERE publisher = 0 AND subject <> '' AND SUBSTR(subject, 1, 10) <> 'vw_public_';
UPDATE tokens SET shows = 'live' WHERE since_ms IS NOT NULL AND (id LIKE '%.r-%' OR id LIKE '%.n-r-%');
UPDATE tokens SET shows = 'follow' WHERE publisher = 0 AND subject = '';
CREATE INDEX tickets_by_start ON tokens (stream, since_ms) WHERE since_ms IS NOT NULL;
CREATE INDEX tokens_by_shows ON tokens (stream, shows) WHERE shows IS NOT NULL;
CREATE INDEX recordings_by_end ON recordings (owner, last_ms);

ALTER TABLE stream_keys ADD COLUMN issuer TEXT;

-- issued_ms: of the token's last renewal; NULL = its viewer is anonymous.
ALTER TABLE closed ADD COLUMN issued_ms BIGINT;

-- shared_seats: several viewers may watch from a seat although their number is limited; NULL = no.
-- public_ms: when the stream was last made public; NULL = it is private, or has been public since its creation.
ALTER TABLE accounts ADD COLUMN shared_seats BIGINT;
ALTER TABLE streams ADD COLUMN shared_seats BIGINT;
ALTER TABLE streams ADD COLUMN public_ms BIGINT;

UPDATE revisions SET value = value + 1 WHERE name IN ('scope', 'routes', 'recordings');

-- +goose Down
ALTER TABLE streams DROP COLUMN public_ms;
ALTER TABLE streams DROP COLUMN shared_seats;
ALTER TABLE accounts DROP COLUMN shared_seats;
ALTER TABLE closed DROP COLUMN issued_ms;
ALTER TABLE stream_keys DROP COLUMN issuer;
DROP INDEX recordings_by_end;
DROP INDEX tokens_by_shows;
DROP INDEX tickets_by_start;
ALTER TABLE tokens DROP COLUMN shows;
ALTER TABLE tokens DROP COLUMN since_ms;
ALTER TABLE tokens DROP COLUMN issuer;
