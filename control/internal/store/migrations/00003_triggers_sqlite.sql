-- +goose Up
-- +goose StatementBegin
CREATE TRIGGER seat_taken AFTER INSERT ON seats WHEN NEW.counted = 1 BEGIN
    UPDATE streams SET taken = taken + 1 WHERE id = NEW.stream;
END;
-- +goose StatementEnd
-- +goose StatementBegin
CREATE TRIGGER seat_left AFTER DELETE ON seats WHEN OLD.counted = 1 BEGIN
    UPDATE streams SET taken = taken - 1 WHERE id = OLD.stream;
END;
-- +goose StatementEnd
-- +goose StatementBegin
CREATE TRIGGER waiting_joined AFTER INSERT ON waiting BEGIN
    INSERT INTO waiting_blocks (stream, block, waiting) VALUES (NEW.stream, NEW.place / 100, 1)
        ON CONFLICT (stream, block) DO UPDATE SET waiting = waiting + 1;
END;
-- +goose StatementEnd
-- +goose StatementBegin
CREATE TRIGGER waiting_left AFTER DELETE ON waiting BEGIN
    UPDATE waiting_blocks SET waiting = waiting - 1 WHERE stream = OLD.stream AND block = OLD.place / 100;
    DELETE FROM waiting_blocks WHERE stream = OLD.stream AND block = OLD.place / 100 AND waiting = 0;
END;
-- +goose StatementEnd
INSERT INTO waiting_blocks (stream, block, waiting) SELECT stream, place / 100, COUNT(*) FROM waiting GROUP BY stream, place / 100;

-- +goose Down
DROP TRIGGER waiting_left;
DROP TRIGGER waiting_joined;
DROP TRIGGER seat_left;
DROP TRIGGER seat_taken;
DELETE FROM waiting_blocks;
