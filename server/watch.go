package server

import (
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
)

// newWatches returns the hub of a node. It runs queries through the node's own methods, on the
// workers that may read the store.
func newWatches(n *Node) *watch.Hub {
	o := n.o.wire()
	hub, interval := o.WatchOptions()
	return watch.NewHub(watch.NewEvaluator(n, watch.EvaluatorOptions{
		Tracker: n.engine.Tracker(), Interval: interval, Workers: n.workers.Cold, Parallel: n.o.Workers,
	}), hub)
}

// Watches returns the watches of the node, for its other fronts.
func (n *Node) Watches() *watch.Hub { return n.watches }
