package conf

import (
	"github.com/moqmesh/moqmesh/internal/config"
)

// Clips bounds what requests for clips can make the archive use.
type Clips struct {
	Memory config.Bytes `key:"memory" help:"memory for cutting, keeping and sending clips, which accounts share; 0 = two fifths of the machine's or control group's, at most 1GiB"`
}

const minClipMemory = 16 << 20
