package engine

import (
	"slices"
	"sync"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/search"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// searchIndex caches the subjects in the form in which searches match them. Only searches build and
// refresh it, chunk by chunk, so it costs writes and loading nothing.
type searchIndex struct {
	mu     sync.Mutex
	epoch  uint64
	chunks []*searchChunk // immutable, since searches read it without the lock
}

type searchChunk struct {
	version uint64 // see Root.AttributeVersion
	entries [model.ChunkRows]search.Entry
}

// of returns the chunks of a root's subjects.
func (s *searchIndex) of(rt *model.Root) []*searchChunk {
	s.mu.Lock()
	defer s.mu.Unlock()
	chunks := make([]*searchChunk, rt.ChunkCount())
	if s.epoch == rt.Epoch() {
		copy(chunks, s.chunks)
	}
	for i, c := range chunks {
		if c != nil && c.version == rt.AttributeVersion(i) {
			rt.Switches().NoteUse(caches.SearchIndex)
			continue
		}
		c = &searchChunk{version: rt.AttributeVersion(i)}
		for row := range c.entries {
			if subject := rt.LookupSubject(uint32(i<<model.ChunkBits | row)); subject != nil {
				c.entries[row] = search.EntryOf(subject)
			}
		}
		chunks[i] = c
	}
	if rt.Switches().On(caches.SearchIndex) {
		s.epoch, s.chunks = rt.Epoch(), chunks
	}
	return chunks
}

func checkSearch(q *protocol.ListSubjects) error {
	switch {
	case len(q.Query) > protocol.MaxKeyLen:
		return protocol.Errorf(protocol.CodeBadRequest, "q: %d bytes, at most %d are allowed", len(q.Query), protocol.MaxKeyLen)
	case !utf8.ValidString(q.Query):
		return protocol.Errorf(protocol.CodeBadRequest, "q: %v", protocol.ErrNotUTF8)
	case q.After != "":
		return protocol.Errorf(protocol.CodeBadRequest, "q cannot be combined with after: matches are ranked, so raise the limit instead")
	}
	return nil
}

// search returns up to limit subjects of from that match the query and have its tags, the best
// first.
func (e *Engine) search(p *plan, q *protocol.ListSubjects, from model.Members, limit int) ([]uint32, error) {
	if err := checkSearch(q); err != nil {
		return nil, err
	}
	query, chunks := search.NewQuery(q.Query), e.searchIndex.of(&p.Root.Root)
	// A candidate is its score, then its position in from, which is in key order. Whenever there
	// are twice as many as needed, the worse half is dropped and sets the bar for further ones.
	var best []uint64
	bar := ^uint64(0)
	for at, n := range from {
		entry := &chunks[n>>model.ChunkBits].entries[n&model.ChunkMask]
		if p.Past {
			if then := p.subject(n); then != p.Root.Subject(n) {
				entry = new(search.EntryOf(then))
			}
		}
		score, ok := query.Match(entry)
		candidate := uint64(score)<<32 | uint64(at)
		if !ok || candidate > bar || !hasAll(p.subject(n).Tags, q.Tags) {
			continue
		}
		if best = append(best, candidate); len(best) == 2*limit {
			slices.Sort(best)
			best, bar = best[:limit], best[limit-1]
		}
	}
	slices.Sort(best)
	numbers := make([]uint32, min(len(best), limit))
	for i := range numbers {
		numbers[i] = from[uint32(best[i])]
	}
	return numbers, nil
}
