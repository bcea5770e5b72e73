package up

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// complete adds to a loaded layout what depends on the machine: the transcoder, memory, inner ports, keys and the certificate. It
// takes from the running layout, if there is one, what the settings leave as it is. It disturbs nothing that runs.
func (m *machine) complete(ctx context.Context, p, running *layout) error {
	if err := p.locate(p.checkArchive()).Err(); err != nil {
		return err
	}
	m.chooseTranscoder(ctx, p, running)
	if running == nil {
		if err := m.findPrograms(p); err != nil {
			return err
		}
	}
	if err := p.divideMemory(); err != nil {
		return err
	}
	if running == nil || !reflect.DeepEqual(p.budget, running.budget) {
		m.say("%v", p.budget)
	}
	if err := p.choosePorts(ctx, running, m.inherited); err != nil {
		return err
	}
	if err := m.openCertificate(ctx, p, running); err != nil {
		return err
	}
	p.chooseInterimName()
	p.awaitOwnCertificate()
	if err := p.checkCertificateNames(); err != nil {
		return err
	}
	if _, err := m.folder.Ensure(state.AdminKey, parts.NewKey("")); err != nil || p.member != nil {
		return err
	}
	if running != nil { // keys are replaced only by a restart
		p.meterKey = running.meterKey
		return p.openDatabase(ctx, running)
	}
	if err := p.prepareKeys(); err != nil {
		return err
	}
	if err := p.openDatabase(ctx, nil); err != nil {
		return err
	}
	return p.prepareKeys() // another server may have replaced one
}

// findPrograms refuses to start without a program, unless an earlier one stands in for it.
func (m *machine) findPrograms(p *layout) error {
	for part := range p.layers() {
		if _, err := exec.LookPath(filepath.Join(m.options.Bin, "moqmesh-"+part)); err != nil && part != plan.FleetPart && m.fallbacks[part] == nil {
			return fmt.Errorf("moqmesh-%s is missing from %s: install all programs there, or name their folder with --bin", part, m.options.Bin)
		}
	}
	return nil
}

// chooseTranscoder leaves a running transcoder in place unless its settings have changed: a trial of ffmpeg can fail on a busy machine.
func (m *machine) chooseTranscoder(ctx context.Context, p, running *layout) {
	if running != nil && running.noTranscoder == "" && reflect.DeepEqual(p.Transcode, running.Transcode) {
		return
	}
	if m.inherited != nil { // the public port is waiting, and the earlier program has just decided
		p.noTranscoder = m.inherited.NoTranscoder
		return
	}
	for _, warning := range p.findFFmpeg(ctx) {
		m.say("Warning: %s", warning)
	}
	if p.noTranscoder != "" && ctx.Err() == nil && (running == nil || running.noTranscoder != p.noTranscoder) {
		m.say("Running without a transcoder, so viewers get only the renditions that encoders send. %s", p.noTranscoder)
	}
}

// choosePorts checks the public ports that are not open yet, and chooses the inner ones.
func (p *layout) choosePorts(ctx context.Context, running *layout, inherited *handover) (err error) {
	member := p.member != nil
	if inherited != nil { // the earlier program has checked the public ones
		p.inner, err = p.freePorts()
		p.inner.keep(inherited.Inner)
		return err
	}
	if running == nil {
		if err := p.awaitPorts(ctx, member); err != nil {
			return err
		}
		p.inner, err = p.freePorts()
		return err
	}
	p.inner = running.inner
	held := func(port publicPort) bool {
		return slices.ContainsFunc(running.publicPorts(member), func(open publicPort) bool {
			return open.network == port.network && open.number == port.number
		})
	}
	return checkPorts(slices.DeleteFunc(p.publicPorts(member), held))
}

func (m *machine) openCertificate(ctx context.Context, p, running *layout) (err error) {
	if running != nil && reflect.DeepEqual(p.tls(), running.tls()) {
		p.certs, p.pin = running.certs, running.pin
		return nil
	}
	p.certs, err = p.tls().Open(ctx, m.log)
	if err != nil {
		return err
	}
	if p.local() {
		if m.inherited != nil { // browsers that are watching have its fingerprint
			pair, _ := m.folder.Read(state.Certificate) // otherwise they have to ask for the new one
			p.certs.Store.Resume([]byte(pair), time.Now())
		}
		p.pin = p.certs.Store.SHA256()
	}
	return nil
}

// enact makes a complete layout the current one, for this process and for the parts that start from now on.
func (m *machine) enact(p *layout) error {
	old := m.latest.Swap(p)
	if old == nil || old.database != p.database || !reflect.DeepEqual(old.Settings, p.Settings) {
		router := p.router(m.frontSecret, &m.holds)
		m.routes.Store(&router)
	}
	p.shareCertificates()
	if err := p.budget.limitFront(); err != nil {
		return err
	}
	if old != nil && old.certs.Store == p.certs.Store && old.Name == p.Name {
		return nil
	}
	return m.with(p).shareCertificate()
}

// route passes a request on the public port to the router of the current layout.
func (m *machine) route(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == alivePath {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	(*m.routes.Load()).ServeHTTP(w, r)
}
