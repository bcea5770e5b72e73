// Package checkpoint saves what the tracker and alerting hold in memory, as notes in the store, and restores it after a
// restart.
package checkpoint
