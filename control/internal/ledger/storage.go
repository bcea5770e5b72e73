package ledger

// Storage is the kind of usage that recordings cause. Its Received are byte-hours: a byte that is kept for an hour counts 1.
const Storage = "storage"

// Keep books bytes that were stored during [from, to), but at most for the last day of that.
func (b Book) Keep(scope, stream string, bytes, from, to int64) {
	key := Key{Scope: scope, Stream: stream, Kind: Storage}
	for from = max(from, to-Day); from < to; {
		hour := Floor(from, Hour)
		until := min(hour+Hour, to)
		b.add(hour, key, Counts{Received: share(bytes, until-from, Hour)})
		from = until
	}
}
