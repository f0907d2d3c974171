package metric

import (
	"cmp"
	"io"
	"maps"
	"math"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"

	"github.com/kamaitachi/kamaitachi/internal/base/version"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Timed is a histogram of requests.
type Timed struct {
	Protocol, Operation, Outcome string
	*Histogram
}

// Certificate is a certificate that the process has loaded.
type Certificate struct {
	File, Subject, Serial string
	NotAfter              int64 // Unix seconds
}

// DurationName is the name of the histograms of requests.
const DurationName = Prefix + "request_duration_seconds"

const durationHelp = "Time from the arrival of a request to its response, by protocol, operation and outcome."

// process has the metrics of Go and of the process.
var process = func() *prometheus.Registry {
	r := prometheus.NewRegistry()
	// The default figures of the heap include garbage, which hides a leak.
	live := collectors.WithGoCollectorRuntimeMetrics(collectors.GoRuntimeMetricsRule{Matcher: regexp.MustCompile(`^/gc/heap/live:bytes$`)})
	r.MustRegister(collectors.NewGoCollector(live), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), newPauses(), NewClock())
	return r
}()

// families are metrics by name.
type families map[string]*dto.MetricFamily

// Write writes stats and histograms in the text format of Prometheus, with those of the process. On
// a gateway it leaves out the sums of the nodes' numbers, which the nodes have themselves. Stats
// that are texts become labels of kamaitachi_info. What the table lacks is in /stats alone; tests
// of nodes and gateways hold that it lacks nothing.
func Write(w io.Writer, stats protocol.StatList, gateway bool, requests []Timed, certificates ...Certificate) error {
	all := families{}
	info := map[string]string{}
	for _, s := range stats {
		if s.Text != "" {
			info[s.Name] = s.Text
			continue
		}
		m, value, found := Find(s.Name)
		own := !gateway || strings.HasPrefix(m.Name, OfGateway) || m.Stat == "uptime_seconds"
		if found && own && !m.Hidden && !math.IsNaN(s.Number) {
			all.add(&m, value, s.Number)
		}
	}
	for _, r := range requests {
		if r.Count() > 0 {
			f := all.of(DurationName, durationHelp, dto.MetricType_HISTOGRAM)
			f.Metric = append(f.Metric, &dto.Metric{Histogram: r.proto(), Label: []*dto.LabelPair{
				{Name: ptr("operation"), Value: &r.Operation}, {Name: ptr("outcome"), Value: &r.Outcome}, {Name: ptr("protocol"), Value: &r.Protocol}}})
		}
	}
	for _, c := range certificates {
		f := all.of(Prefix+"certificate_expiry_timestamp_seconds", "Time at which a loaded certificate expires.", dto.MetricType_GAUGE)
		f.Metric = append(f.Metric, &dto.Metric{Gauge: &dto.Gauge{Value: ptr(float64(c.NotAfter))}, Label: []*dto.LabelPair{
			{Name: ptr("file"), Value: &c.File}, {Name: ptr("serial"), Value: &c.Serial}, {Name: ptr("subject"), Value: &c.Subject}}})
	}
	all.one("info", "Information about the process, as labels.", info)
	all.one("build_info", "Build information of the program.", map[string]string{
		"version": version.Number(), "revision": version.Commit(), "goversion": runtime.Version()})
	own, err := process.Gather()
	if err != nil {
		return err
	}
	out := expfmt.NewEncoder(w, expfmt.NewFormat(expfmt.TypeTextPlain))
	for _, f := range slices.Concat(slices.SortedFunc(maps.Values(all), byName), own) {
		if err := out.Encode(f); err != nil {
			return err
		}
	}
	return nil
}

func byName(a, b *dto.MetricFamily) int { return cmp.Compare(a.GetName(), b.GetName()) }

// of returns a family, which it makes if there is none.
func (f families) of(name, help string, kind dto.MetricType) *dto.MetricFamily {
	if f[name] == nil {
		f[name] = &dto.MetricFamily{Name: &name, Help: &help, Type: &kind}
	}
	return f[name]
}

// add adds a number.
func (f families) add(m *Metric, value string, number float64) {
	sample := &dto.Metric{}
	if m.Label != "" {
		sample.Label = []*dto.LabelPair{{Name: &m.Label, Value: &value}}
	}
	kind := dto.MetricType_GAUGE
	if m.Kind == Counter {
		kind, sample.Counter = dto.MetricType_COUNTER, &dto.Counter{Value: &number}
	} else {
		sample.Gauge = &dto.Gauge{Value: &number}
	}
	family := f.of(Prefix+m.Name, m.Help, kind)
	family.Metric = append(family.Metric, sample)
}

// one adds a metric that is always 1 and says something with its labels.
func (f families) one(name, help string, labels map[string]string) {
	sample := &dto.Metric{Gauge: &dto.Gauge{Value: ptr(1.0)}}
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		sample.Label = append(sample.Label, &dto.LabelPair{Name: &name, Value: ptr(labels[name])})
	}
	family := f.of(Prefix+name, help, dto.MetricType_GAUGE)
	family.Metric = append(family.Metric, sample)
}
