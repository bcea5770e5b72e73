-- What a gigabyte costs in regions that are not in the fleet file, and members that serve no viewers.
-- Prices are decimal text, since backups hold only text and whole numbers. NULL = the general price applies.
-- +goose Up
CREATE TABLE region_prices (
    region          TEXT PRIMARY KEY,
    between_regions TEXT,
    viewers         TEXT,
    within_region   TEXT
);
ALTER TABLE join_tickets ADD COLUMN transit BIGINT;
ALTER TABLE members ADD COLUMN transit BIGINT;

-- +goose Down
ALTER TABLE members DROP COLUMN transit;
ALTER TABLE join_tickets DROP COLUMN transit;
DROP TABLE region_prices;
