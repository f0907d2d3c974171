//go:build linux

package fresh_test

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// queriesWithoutData gives the reason for each query of the dashboard that returns nothing on the
// clusters of this test. The key is the panel's title and the query's refId, as in "Memory/A". An
// entry fails the test once its query has data or is gone.
var queriesWithoutData = map[string]string{}

// dashboard is the part of a file of Grafana that has queries.
type dashboard struct {
	Templating struct {
		List []struct {
			Name  string
			Query json.RawMessage
		}
	}
	Panels []struct {
		Title   string
		Targets []struct{ RefID, Expr string }
	}
}

var labelValuesQuery = regexp.MustCompile(`^label_values\((.+), (\w+)\)$`)

// choices returns the values that Grafana offers for a variable.
func (d *dashboard) choices(t *testing.T, p *prometheus, name, cluster string) []string {
	values := map[string]bool{}
	for _, variable := range d.Templating.List {
		if variable.Name != name {
			continue
		}
		var definition struct{ Query string }
		must(t, json.Unmarshal(variable.Query, &definition))
		parts := labelValuesQuery.FindStringSubmatch(strings.ReplaceAll(definition.Query, "$cluster", cluster))
		if parts == nil {
			t.Fatalf("the variable %s has the query %q, which is not label_values", name, definition.Query)
		}
		for _, s := range p.query(t, parts[1]) {
			values[s.Metric[parts[2]]] = true
		}
	}
	return slices.Sorted(maps.Keys(values))
}

// checkDashboard runs the queries of the dashboard as Grafana does for all instances of a cluster.
func (m *monitored) checkDashboard(t *testing.T) {
	var d dashboard
	must(t, json.Unmarshal([]byte(readFile(t, "../../../../deploy/grafana/kamaitachi.json")), &d))
	if clusters := d.choices(t, m.prometheus, "cluster", ""); len(clusters) != 2 || !slices.Contains(clusters, m.name) {
		t.Errorf("the dashboard offers the clusters %v, want %s and one other", clusters, m.name)
	}
	instances := d.choices(t, m.prometheus, "instance", m.name)
	if want := m.instances(servers); !slices.Equal(instances, want) {
		t.Errorf("the dashboard offers the instances %v, want %v", instances, want)
	}
	fill := strings.NewReplacer("$__rate_interval", "1m", "$__range", "1h", "$instance", strings.Join(instances, "|"))
	unused := maps.Clone(queriesWithoutData)
	for _, panel := range d.Panels {
		for _, target := range panel.Targets {
			key := panel.Title + "/" + target.RefID
			if !strings.Contains(target.Expr, `instance=~"$instance"`) {
				t.Errorf("%s mixes clusters, because it does not select $instance", key)
			}
			hasData := slices.ContainsFunc(m.prometheus.query(t, fill.Replace(target.Expr)), func(s sample) bool { return s.Value[1] != "NaN" })
			if hasData {
				continue
			}
			if queriesWithoutData[key] == "" {
				t.Errorf("%s returns no data, and queriesWithoutData has no reason: %s", key, target.Expr)
			}
			delete(unused, key)
		}
	}
	for key := range unused {
		t.Errorf("remove %s from queriesWithoutData: the query has data, or does not exist", key)
	}
}
