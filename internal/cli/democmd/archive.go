package democmd

import (
	"context"
	"fmt"

	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/up/parts"
)

// The configuration files of the archive and the HLS server. Both take the film's name, and end with demoConnectConfig.
const (
	demoArchiveConfig = `folder = "DIR/recordings"
internal.listen = %[2]q
record.broadcasts = [%[1]q]  # and not the visitors' cameras
retention = { age = "1h", min_free = "8MB" }
`
	demoHLSConfig = `listen = %[3]q
internal.listen = %[2]q
auth.public = ["%[1]s/**", "%[1]s/.rewind/*"]
limits.memory = "64MiB"
`
	demoConnectConfig = `
[connect]
urls = ["https://%s/", "https://%s/"]
token_file = "DIR/relays.jwt"
tls.fingerprint = [%q]
`
)

// demoServices are the addresses of the archive and the HLS server.
type demoServices struct{ archiveInternal, hlsInternal, hls string }

// startServices starts the archive and the HLS server at both origins, and waits until they are connected.
func (d *demoRun) startServices(ctx context.Context) error {
	connect := fmt.Sprintf(demoConnectConfig, d.relay("eu-origin").public, d.relay("us-origin").public, d.certificate)
	var services []parts.Part
	for _, s := range []struct {
		name, program, internal, config string
	}{
		{"archive", "archive", d.services.archiveInternal, fmt.Sprintf(demoArchiveConfig, d.mesh.Broadcast, d.services.archiveInternal)},
		{"HLS server", "hls", d.services.hlsInternal, fmt.Sprintf(demoHLSConfig, d.mesh.Broadcast, d.services.hlsInternal, d.services.hls)},
	} {
		if err := d.write(s.program+".toml", "%s", s.config+connect); err != nil {
			return err
		}
		services = append(services, parts.Part{Name: s.name, File: s.program, Program: "moqmesh-" + s.program, Ready: launch.Serves("http://" + s.internal + "/ready")})
	}
	return d.start(ctx, services...)
}

// hlsPath is where the page's server has the film as HLS.
func (d *demoRun) hlsPath() string { return "hls/" + d.mesh.Broadcast + "/index.m3u8" }
