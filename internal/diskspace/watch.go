package diskspace

import (
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
)

// A disk counts as full below a hundredth of its size, or below fullBelow bytes if that is less. It stays so up to twice that.
const fullBelow = 32 << 20

// Watch turns the measurements of one disk into conditions. It is not safe for concurrent use.
type Watch struct {
	// Key says what is kept on the disk.
	Key string

	trend Trend
	full  bool
}

// Report takes a measurement. reserve is the free space that its caller maintains; 0 = none. The forecast is then
// about reaching the reserve, and below that about running out.
func (w *Watch) Report(now time.Time, space Space, reserve uint64) condition.Report {
	if space.Size == 0 { // some network and memory file systems have no size
		return condition.Report{}
	}
	report := condition.Report{Disks: []condition.Disk{{Key: w.Key, Free: space.Free, Size: space.Size}}}
	least := min(space.Size/100, fullBelow)
	w.full = space.Free < least || w.full && space.Free < 2*least
	floor, event := uint64(0), "none"
	if reserve > 0 && space.Free > reserve {
		floor, event = reserve, "only retention.min_free"
	}
	left, filling := w.trend.Forecast(now, space.Free, floor)
	switch free := report.Disks[0].Space(); {
	case w.full:
		report.Conditions = append(report.Conditions, condition.New(condition.DiskFull, w.Key, free))
	case filling:
		detail := fmt.Sprintf("%s; at this rate %s will be left in about %s", free, event, roughly(left))
		report.Conditions = append(report.Conditions, condition.New(condition.DiskFilling, w.Key, detail))
	}
	return report
}

func roughly(d time.Duration) string {
	switch {
	case d >= 2*time.Hour:
		return fmt.Sprintf("%.0f hours", d.Hours())
	case d >= 2*time.Minute:
		return fmt.Sprintf("%.0f minutes", d.Minutes())
	}
	return "a minute"
}
