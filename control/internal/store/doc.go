// Package store keeps the data of the control API: accounts, streams, signing keys, closed token ids, seats and waiting
// rooms, cordons, alerts and usage. Instances that share a store elect a leader there ([Store.Lead]).
//
// [Open] takes the path of an SQLite file, for one instance, or the URL of a PostgreSQL database, which several
// instances can share. Both run the same statements and the same tests. [Store.Migrate] updates the schema and refuses
// a newer one.
//
// Everything that agents are told has a revision ([Revisions]): an instance reads it again ([Store.Shared]) only when
// another has changed it.
//
// Callers pass the time. Account keys are stored as hashes. Signing keys are stored in plain text, so whoever can read
// the store can sign tokens.
package store
