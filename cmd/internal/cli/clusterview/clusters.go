package clusterview

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
)

// ErrSeveralClusters is returned if the nodes that etcd lists, or that were queried, do not all
// belong to one cluster.
var ErrSeveralClusters = errors.New("the nodes belong to different clusters")

// noteClusters finds out whether the nodes belong to several clusters, and warns of each node that
// is not of the cluster which the view describes.
func (v *View) noteClusters(all []reply, records []registry.Record) {
	clusterOf := map[string]string{} // by node id
	for _, r := range records {
		clusterOf[r.ID] = r.ClusterID
	}
	for _, a := range all {
		clusterOf[a.status.Node] = a.status.ClusterID
	}
	names := map[string][]string{} // by cluster id
	for i := range v.Nodes {
		n := &v.Nodes[i]
		cluster := clusterOf[n.ID]
		if cluster == "" {
			continue
		}
		names[cluster] = append(names[cluster], n.label())
		if v.ClusterID != "" && cluster != v.ClusterID {
			n.Warnings = append(n.Warnings, "it belongs to another cluster, "+cluster)
		}
	}
	if len(names) < 2 {
		return
	}
	var parts []string
	for _, cluster := range slices.Sorted(maps.Keys(names)) {
		parts = append(parts, fmt.Sprintf("%s has %s", cluster, strings.Join(names[cluster], ", ")))
	}
	remedy := "specify the nodes of one cluster with -addr"
	if v.Etcd != nil && v.Etcd.Reachable {
		remedy = "give each cluster its own etcd.prefix or cluster.name"
	}
	v.mixed = fmt.Errorf("%w: %s; %s", ErrSeveralClusters, strings.Join(parts, "; "), remedy)
}

// Mixed returns an error that wraps ErrSeveralClusters, or nil if all nodes belong to one cluster.
func (v *View) Mixed() error { return v.mixed }
