-- Older programs may be at work on the same store: a table takes no changes from when its
-- trigger is made to the end of this step. What ends together is taken off its counts together.
-- +goose Up
-- +goose StatementBegin
CREATE FUNCTION seat_taken() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE streams SET taken = taken + 1 WHERE id = NEW.stream;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER seat_taken AFTER INSERT ON seats FOR EACH ROW WHEN (NEW.counted = 1) EXECUTE FUNCTION seat_taken();

-- +goose StatementBegin
CREATE FUNCTION seats_left() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE streams SET taken = taken - gone.n
        FROM (SELECT stream, COUNT(*) AS n FROM gone_seats WHERE counted = 1 GROUP BY stream) AS gone WHERE id = gone.stream;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER seats_left AFTER DELETE ON seats REFERENCING OLD TABLE AS gone_seats FOR EACH STATEMENT EXECUTE FUNCTION seats_left();

-- +goose StatementBegin
CREATE FUNCTION waiting_joined() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO waiting_blocks AS b (stream, block, waiting) SELECT stream, place / 100, COUNT(*) FROM joined GROUP BY stream, place / 100
        ON CONFLICT (stream, block) DO UPDATE SET waiting = b.waiting + excluded.waiting;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER waiting_joined AFTER INSERT ON waiting REFERENCING NEW TABLE AS joined FOR EACH STATEMENT EXECUTE FUNCTION waiting_joined();

-- +goose StatementBegin
CREATE FUNCTION waiting_left() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE waiting_blocks AS b SET waiting = b.waiting - gone.n
        FROM (SELECT stream, place / 100 AS block, COUNT(*) AS n FROM gone_waiting GROUP BY stream, place / 100) AS gone
        WHERE b.stream = gone.stream AND b.block = gone.block;
    DELETE FROM waiting_blocks AS b USING (SELECT DISTINCT stream, place / 100 AS block FROM gone_waiting) AS gone
        WHERE b.stream = gone.stream AND b.block = gone.block AND b.waiting = 0;
    RETURN NULL;
END $$;
-- +goose StatementEnd
CREATE TRIGGER waiting_left AFTER DELETE ON waiting REFERENCING OLD TABLE AS gone_waiting FOR EACH STATEMENT EXECUTE FUNCTION waiting_left();

INSERT INTO waiting_blocks (stream, block, waiting) SELECT stream, place / 100, COUNT(*) FROM waiting GROUP BY stream, place / 100;

-- +goose Down
DROP TRIGGER waiting_left ON waiting;
DROP TRIGGER waiting_joined ON waiting;
DROP TRIGGER seats_left ON seats;
DROP TRIGGER seat_taken ON seats;
DROP FUNCTION waiting_left;
DROP FUNCTION waiting_joined;
DROP FUNCTION seats_left;
DROP FUNCTION seat_taken;
DELETE FROM waiting_blocks;
