// Package source keeps the last valid value of something outside the process: a file, several files that belong
// together, or an HTTP(S) address. It is used for peer lists, key sets, certificates and fleet files.
//
// A [Source] parses what it reads and publishes the result atomically. If the location is gone, slow, or contains
// something invalid, the current value remains in use indefinitely; [Status] says how old it is and why.
//
// Files are watched through their directories, along all symbolic links, and also read again every period. Addresses
// are requested every period, unless the last response is still fresh. All conditional requests of the project use
// [Address], which is also the only user of httpcache.
//
// Only [Source.Run] works in the background, and it blocks until its context ends.
package source
