package exchange

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// Collect merges the values of all nodes into the coordinator's. The others do not wait. On a nil
// Exchange, which stands for a node with all subjects, it does nothing.
func (e *Exchange) Collect(stage Step, v partial.Value) error {
	if e == nil {
		return nil
	}
	if !e.leads {
		return e.channels[0].send(stage, v.Encode())
	}
	for i := range e.channels {
		part, err := e.channels[i].receive(stage)
		if err == nil {
			err = v.Merge(part)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Share is Collect, after which every node has the merged value. It takes a round trip.
func (e *Exchange) Share(stage Step, v partial.Value) error {
	if err := e.Collect(stage, v); err != nil || e == nil {
		return err
	}
	if e.leads {
		_, err := e.Scatter(stage, slices.Repeat([][]byte{v.Encode()}, 1+len(e.channels)))
		return err
	}
	merged, err := e.Scatter(stage, nil)
	if err != nil {
		return err
	}
	return v.Replace(merged)
}

// MergePage merges the candidates of all nodes into the coordinator's page. The others do not wait.
func (e *Exchange) MergePage(p *partial.Page) error {
	parts, err := e.Gather("candidates", p.Encode())
	if parts == nil {
		return err
	}
	return p.Merge(parts)
}

// OnPage returns which of this node's candidates are on a merged page, in order. The Index of each
// row then counts only those. It takes a round trip.
func (e *Exchange) OnPage(p *partial.Page) (own []int, err error) {
	lists, counts := make([][]byte, 1+len(e.channels)), make([]int, 1+len(e.channels))
	for i := range p.Rows {
		r := &p.Rows[i]
		(*partial.Writer)(&lists[r.Part]).Int(r.Index)
		r.Index = counts[r.Part]
		counts[r.Part]++
	}
	list, err := e.Scatter("page", lists)
	if err != nil {
		return nil, err
	}
	in := partial.NewReader(list)
	for in.More() {
		i := in.Count(p.Len())
		if len(own) > 0 && i <= own[len(own)-1] {
			in.Fail()
		}
		own = append(own, i)
	}
	return own, in.Close()
}
