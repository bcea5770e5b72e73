package ops

import (
	"net/http"
	"net/http/pprof"
	"runtime"
	"sync"
)

// mutexProfile serves the profile of contended locks. Recording costs CPU time, so it is on only during a request, which
// should name a number of seconds.
type mutexProfile struct{ recording sync.Mutex }

func (m *mutexProfile) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if !m.recording.TryLock() {
		http.Error(w, "a mutex profile is being recorded already", http.StatusConflict)
		return
	}
	defer m.recording.Unlock()
	defer runtime.SetMutexProfileFraction(runtime.SetMutexProfileFraction(1))
	pprof.Handler("mutex").ServeHTTP(w, req)
}
