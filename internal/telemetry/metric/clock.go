package metric

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// NewClock returns the gauge of this process's clock. An alert compares it with the time of the
// scrape.
func NewClock() prometheus.Collector {
	options := prometheus.GaugeOpts{Name: Prefix + "time_seconds", Help: "Unix time by the clock of this process."}
	return prometheus.NewGaugeFunc(options, func() float64 { return float64(time.Now().UnixMilli()) / 1000 })
}
