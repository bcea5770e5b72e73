//go:build !unix

package service

import "os"

// RestartSignal does not exist on this system.
var RestartSignal os.Signal
