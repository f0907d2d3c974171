package doctor

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// definitions reports the stored formulas and saved screens that do not run. It asks the first node
// that responds. Other checks report a node that cannot serve queries.
func (s subject) definitions(ctx context.Context, a *clusterview.Asker, nodes []clusterview.Node) {
	i := slices.IndexFunc(nodes, func(n clusterview.Node) bool { return n.Native != "" && n.State != clusterview.Unreachable })
	if i < 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	o := a.Options(nodes[i].Native, "kamaitachi doctor")
	o.Timeouts.Close = -1
	c, err := client.Connect(ctx, o)
	if err != nil {
		return
	}
	defer c.Close()
	var catalog protocol.Catalog
	if c.Catalog(ctx, &catalog) != nil {
		return
	}
	for _, t := range catalog.Tables {
		rejected, err := check.RejectedDefinitions(ctx, screener{c}, t)
		for _, text := range rejected {
			s.warn("catalog", check.DefinitionRemedy, "%s", text)
		}
		if err != nil {
			return
		}
	}
}

// screener runs each screen once, without the retries of an import.
type screener struct{ client *client.Client }

func (s screener) Screen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult) error {
	return s.client.Screen(ctx, q, r)
}
