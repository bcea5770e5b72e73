package notify

import (
	"fmt"
	"os"
	"strconv"
	"time"
)

// Alive feeds the unit's watchdog.
const Alive = "WATCHDOG=1"

// Watchdog returns the time after which systemd kills this process unless it is told [Alive]; 0 = it does not
// (sd_watchdog_enabled(3)).
func Watchdog() time.Duration {
	micros, err := strconv.ParseInt(os.Getenv("WATCHDOG_USEC"), 10, 64)
	if pid := os.Getenv("WATCHDOG_PID"); err != nil || micros < 0 || pid != "" && pid != strconv.Itoa(os.Getpid()) {
		return 0
	}
	return time.Duration(micros) * time.Microsecond
}

// StoppingWithin is [Stopping] for a program that may need longer than the unit's TimeoutStopSec.
func StoppingWithin(d time.Duration) string {
	return fmt.Sprintf("%s\nEXTEND_TIMEOUT_USEC=%d", Stopping, d.Microseconds())
}
