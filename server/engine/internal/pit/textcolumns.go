package pit

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// This file reads the texts of a whole chunk for a cache that serves queries of all days.

// TodaysTexts returns today's texts of all existing subjects of a chunk, whatever the reader's day.
func (r *Reader) TodaysTexts(chunk int, key expr.TextKey) *expr.TextColumn {
	defer func(past bool) { r.pastAttributes = past }(r.pastAttributes)
	r.pastAttributes = false
	var block Block
	block.Begin(r, chunk, nil)
	for row := range model.ChunkRows {
		if r.Root.LookupSubject(block.Number(row)) != nil {
			block.Members.Set(row)
		}
	}
	return expr.NewTextColumn(key, &block)
}

// TextsVary reports whether any subject of a chunk has different texts on different days.
func TextsVary(rt *model.Root, chunk int, key expr.TextKey) bool {
	for row := range model.ChunkRows {
		timeline := rt.TimelineOf(uint32(chunk<<model.ChunkBits | row))
		if timeline == nil {
			continue
		}
		states := timeline.States()
		for _, later := range states[1:] {
			if !sameTexts(states[0], later, key) {
				return true
			}
		}
	}
	return false
}

// sameTexts reports whether two states of a subject have the same texts under a key.
func sameTexts(a, b *protocol.Subject, key expr.TextKey) bool {
	switch {
	case key.Attribute != expr.Topics:
		return textOf(a, key.Attribute) == textOf(b, key.Attribute)
	case key.Kind == "":
		return slices.Equal(a.Topics, b.Topics)
	}
	return slices.Equal(tagTexts(a, key.Kind), tagTexts(b, key.Kind))
}

// tagTexts returns the texts of a subject's tags of one kind.
func tagTexts(s *protocol.Subject, kind string) (texts []string) {
	for i := range s.Tags {
		if s.Tags[i].Kind == kind {
			texts = append(texts, s.Tags[i].Text)
		}
	}
	return texts
}
