package daemon

import (
	"net/http"
	"net/http/pprof"
	"runtime"
	"sync"
)

// mutexSampling is the number of waits for a lock of which one is recorded.
const mutexSampling = 10

// mutexProfiles serves the mutex profile. Recording slows contended locks further, so it is on only
// while a request with the parameter seconds is being served.
type mutexProfiles struct {
	mu       sync.Mutex
	requests int
}

// ServeHTTP implements http.Handler.
func (m *mutexProfiles) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.FormValue("seconds") != "" {
		m.count(1)
		defer m.count(-1)
	}
	pprof.Handler("mutex").ServeHTTP(w, r)
}

// count changes the number of requests that need recording, and turns it on or off.
func (m *mutexProfiles) count(change int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requests += change
	if m.requests > 0 {
		runtime.SetMutexProfileFraction(mutexSampling)
	} else {
		runtime.SetMutexProfileFraction(0)
	}
}
