// Package alerting logs, saves and delivers the alerts that the tracker raises, and keeps their acknowledgements.
//
// With several instances of the API only the leader sends; the others keep an alert until the store says that it was
// delivered.
package alerting
