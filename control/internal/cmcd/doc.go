// Package cmcd turns what players report in Common Media Client Data version 2 (CTA-5004-B, event mode) into evidence.
//
// [Parse] reads a request's body. A session follows the reports with one sid, and a [Collector] holds all sessions.
// Anybody who may watch can report anything, so a report counts only for its sender, and only for time that has really passed.
//
// The package does no IO and reads no clock.
package cmcd
