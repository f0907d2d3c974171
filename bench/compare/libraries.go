package compare

import (
	"context"
	_ "embed" // the screens
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench"
)

//go:embed screens.py
var libraryScreens string

// The libraries that run screens inside the caller's process.
var (
	polarsDatabase = library("polars", "Polars")
	numpyDatabase  = library("NumPy", "NumPy")

	againstPolars = ratio{key: "polars", of: serverCPU, peers: []string{polarsDatabase.name}}
	againstNumPy  = ratio{key: "numpy", of: serverCPU, peers: []string{numpyDatabase.name}, aim: 1}
)

// library returns a peer whose screens are those of a class of screens.py.
func library(name, class string) *database {
	return &database{name: name, class: class, start: python(name), statement: asCall, setup: func(file string, ids []string) []string {
		return []string{fmt.Sprintf("exec(%q)", libraryScreens), fmt.Sprintf("peer = %s(%q, %q.split())", class, file, strings.Join(ids, " "))}
	}}
}

// callsAtOnce is the number of calls in one message to a library. Its users have no pipe and print
// no rows, which together would cost as much as a screen in NumPy.
const callsAtOnce = 50

// libraryMeter measures the calls that next returns, in the form that peer.py describes.
func (t *trial) libraryMeter(ctx context.Context, s *shell, next func() string) (meter, error) {
	m, err := t.statementMeter(ctx, s, func() string { return manyCalls(next) })
	return countedAs(callsAtOnce, m), err
}

// manyCalls returns a statement with callsAtOnce calls.
func manyCalls(next func() string) string {
	var calls strings.Builder
	for range callsAtOnce {
		calls.WriteString(next())
	}
	return calls.String()
}

// countedAs returns a meter that counts each request of m as several, which have no latency.
func countedAs(requests int, m meter) meter {
	return func(ctx context.Context) (*sample, error) {
		s, err := m(ctx)
		if err == nil {
			s.Requests, s.Latency = s.Requests*requests, bench.NewLatency()
		}
		return s, err
	}
}
