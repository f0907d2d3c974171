package s3

import (
	"context"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

const (
	// attempts is how often the library sends a request, within about a second, after any temporary
	// failure. More would delay the report of a server that is down.
	attempts = 3
	// The pause after which a busy server is asked again doubles from minBackoff to maxBackoff.
	minBackoff, maxBackoff = 250 * time.Millisecond, 8 * time.Second
)

// busy reports whether a server has asked for a request to be repeated later.
func busy(e *minio.ErrorResponse) bool {
	switch e.StatusCode {
	case http.StatusTooManyRequests, http.StatusInternalServerError, http.StatusBadGateway, http.StatusServiceUnavailable,
		http.StatusGatewayTimeout:
		return true
	}
	return e.Code == "ConditionalRequestConflict"
}

// retry repeats a request while the server is busy, for up to b.patience after the first failure.
// Unless a region is configured, it also moves to the one that an error names.
func (b *bucket) retry(ctx context.Context, request func(*minio.Client) error) error {
	var failed time.Time
	for backoff, moved := minBackoff, false; ; backoff = min(2*backoff, maxBackoff) {
		c := b.client.Load()
		err := request(c.Client)
		response := minio.ToErrorResponse(err)
		misdirected := response.StatusCode == http.StatusBadRequest || response.StatusCode == http.StatusMovedPermanently
		if misdirected && b.anyRegion && !moved && response.Region != c.region && regionName.MatchString(response.Region) {
			if moved = b.useRegion(response.Region) == nil; moved {
				continue
			}
		}
		if failed.IsZero() {
			failed = time.Now()
		}
		if !busy(&response) || time.Since(failed) >= b.patience || pause.For(ctx, backoff/2+rand.N(backoff/2)) != nil {
			return err
		}
	}
}
