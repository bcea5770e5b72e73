package catalog

import (
	"cmp"
	"math"
)

// DisplayAspect returns the width by the height at which the catalogs say to show a rendition; 0 = its pixels are square.
func (d Documents) DisplayAspect(key string) float64 {
	for _, e := range d.Entries() {
		if e.Key != key {
			continue
		}
		hang, msf := Fields(e.Hang), Fields(e.MSF)
		width := cmp.Or(Get[float64](hang, "displayAspectWidth"), Get[float64](msf, "displayWidth"))
		height := cmp.Or(Get[float64](hang, "displayAspectHeight"), Get[float64](msf, "displayHeight"))
		if min(width, height) >= 1 && max(width, height) <= math.MaxUint32 {
			return width / height
		}
	}
	return 0
}
