package screen

import (
	"maps"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// This file implements a screen's field TopPerFirst. Normally a list, filters and sort keys all
// take part in deciding which rows top_per keeps. An end user could then reach every row that the
// saved screen drops, so for end users top_per first chooses its rows without them.

// screenTopFirst runs a screen with TopPerFirst in two passes. The first pass finds the rows that
// top_per keeps. The second pass is the ordinary screen, limited to those rows.
func (p Plan) screenTopFirst(q *protocol.Screen, r *protocol.ScreenResult) error {
	if q.TopPer.By == "" || q.TopPerSkips < 0 || q.TopPerSkips > len(q.Sort) {
		return validate.BadRequest("top_per_first: it requires top_per, and top_per_skips must be 0 to the number of sort keys")
	}
	limited := *q
	limited.TopPerFirst, limited.TopPerSkips = false, 0
	if !protocol.AsksForAll(q.Limit, q.Named()) {
		// The list that the first pass adds must not change the default.
		limited.Limit = protocol.PageRows(q.Limit, 0)
	}
	unlimited := limited
	unlimited.Only, unlimited.Filters, unlimited.Sort, unlimited.Notices = nil, nil, q.Sort[q.TopPerSkips:], false
	top, err := p.rankAll(&unlimited, r)
	if err != nil {
		return err
	}
	kept := map[string]int{}
	for _, row := range top.Rows {
		kept[string(row.Subject)] = 1
	}
	if err := p.mergeAcrossShards("top rows", func(f *partial.Fold) { f.Counts(&kept) }); err != nil {
		return err
	}
	if len(q.Only) > 0 {
		renamed := p.Session.universe.Root.Renamed(q.Only)
		limited.Only = slices.DeleteFunc(slices.Clone(q.Only), func(key string) bool { return kept[protocol.CurrentKey(renamed, key)] == 0 })
	} else {
		limited.Only = slices.Collect(maps.Keys(kept))
	}
	// An empty list would keep all rows.
	limited.Only = append(limited.Only, protocol.NoSubject)
	if err := p.Screen(&limited, r); err != nil {
		return err
	}
	// The counts of the whole screen remain where they reveal nothing about a dropped row.
	if len(q.Only) == 0 {
		r.Universe, r.LeftOut = top.Universe, top.LeftOut
		if len(q.Filters) == 0 {
			r.Total = top.Total
		}
	}
	return nil
}

// rankAll returns all rows of a screen with top_per, without their columns. Only the coordinator
// receives them. It uses r as working memory.
func (p Plan) rankAll(q *protocol.Screen, r *protocol.ScreenResult) (partial.Page, error) {
	s := p.Session
	q, group, program, err := p.prepareScreen(q, r)
	if err != nil {
		return partial.Page{}, err
	}
	if err := p.narrow(program); err != nil {
		return partial.Page{}, err
	}
	if err := p.pickMatches(program, s.machines.load(program), group, keepAllCandidates, r); err != nil {
		return partial.Page{}, err
	}
	s.page.cut = rank.Page{Limit: math.MaxInt32}
	ranked := s.page.shardCandidates(&q.TopPer, group, r)
	err = p.mergeCandidates(&ranked)
	return ranked, err
}

// mergeCandidates fills in the rows of a page on the coordinator. Only a merge does that, so a
// single node merges its own candidates as if it were the only shard.
func (p Plan) mergeCandidates(page *partial.Page) error {
	if p.Shards == nil {
		return page.Merge([][]byte{page.Encode()})
	}
	return p.Shards.MergePage(page)
}
