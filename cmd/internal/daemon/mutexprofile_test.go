package daemon

import (
	"context"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/wait"
)

// contendForALock makes some goroutines wait for each other.
func contendForALock() {
	var mu sync.Mutex
	var all sync.WaitGroup
	for range 50 {
		all.Go(func() {
			mu.Lock()
			defer mu.Unlock()
			runtime.Gosched()
		})
	}
	all.Wait()
}

func TestLocksAreProfiledWhileARequestLasts(t *testing.T) {
	var profiles mutexProfiles
	get := func(ctx context.Context, query string) string {
		response := httptest.NewRecorder()
		profiles.ServeHTTP(response, httptest.NewRequestWithContext(ctx, http.MethodGet, "/debug/pprof/mutex?"+query, nil))
		return response.Body.String()
	}
	recording := func() bool { return runtime.SetMutexProfileFraction(-1) > 0 }

	ctx, cancel := context.WithCancel(t.Context())
	var long sync.WaitGroup
	long.Go(func() { get(ctx, "seconds=3600") })
	wait.Until(t, "recording begins", recording)
	get(t.Context(), "seconds=invalid")
	if !recording() {
		t.Error("the end of one request has stopped the recording for another")
	}
	wait.Until(t, "the profile has the lock", func() bool {
		contendForALock()
		return strings.Contains(get(t.Context(), "debug=1"), "contendForALock")
	})
	cancel()
	long.Wait()
	if recording() {
		t.Error("recording continues without a request")
	}
}
