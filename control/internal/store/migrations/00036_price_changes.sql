-- The history of prices. Package costs explains it, and the JSON in both texts.
-- The API adds the first row from its fleet file, whose prices then also hold for all earlier traffic.
-- +goose Up
CREATE TABLE price_changes (
    at_ms   BIGINT PRIMARY KEY,
    prices  TEXT NOT NULL,
    traffic TEXT NOT NULL
);

-- +goose Down
DROP TABLE price_changes;
