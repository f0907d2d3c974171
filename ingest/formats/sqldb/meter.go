package sqldb

import (
	"context"
	"sync"
	"time"
)

type meterKey struct{}

// WithMeter returns a context whose queries report for how long they have occupied the database,
// from the login to the last row. It replaces any earlier meter.
func WithMeter(ctx context.Context, meter func(time.Duration)) context.Context {
	return context.WithValue(ctx, meterKey{}, meter)
}

// startMeter starts to time a query. Only the first call of stop counts.
func startMeter(ctx context.Context) (stop func()) {
	meter, ok := ctx.Value(meterKey{}).(func(time.Duration))
	if !ok {
		return func() {}
	}
	began := time.Now()
	return sync.OnceFunc(func() { meter(time.Since(began)) })
}
