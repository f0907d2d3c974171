package screen

import (
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// This file has the local steps of filling a sheet, which plan_sheet.go runs.

// requestsToPay returns how many requests like the current request make a sheet worth filling.
func (s *Session) requestsToPay(q *sheetQuery) int64 {
	const (
		// A sheet computes its output columns for all members, and a request only for its page.
		minRequests, columnsPerRequest = 2, 4
		// A list costs about rowsPerListed rows of a chunk for each of its subjects, and as much
		// again for fixedListed further subjects.
		rowsPerListed, fixedListed = 32, 32
		// Formulas at a past date are not cached, so each sheet computes them again.
		pastFactor = 8
	)
	u := &s.universe
	if u.service.fillsSheetsAtOnce {
		return 1
	}
	requests := minRequests + len(q.columns)/columnsPerRequest
	if q.listIsUniverse {
		requests += int(u.Root.SubjectLimit()) / (rowsPerListed * (s.sheet.request.Named() + fixedListed))
	}
	if !u.reader.IsPresent() {
		requests *= pastFactor
	}
	return int64(requests)
}

// errNoSheet means that no request for a saved screen can have a sheet on the query's root.
var errNoSheet = errors.New("the screen does not suit a sheet")

// sheetChunkShare is the memberSet.chunkShare of a sheet, which needs a universe of chunks. A
// sparser universe gets no sheet, because chunks would compute too many values of other subjects.
const sheetChunkShare = 32

// openForSheet opens the universe of a sheet.
func (u *universe) openForSheet(whole *protocol.Screen, q *sheetQuery) (screenCatalog, error) {
	u.members.chunkShare = max(u.members.chunkShare, sheetChunkShare)
	names, err := u.open(whole)
	if err != nil || !u.members.chunked {
		// The ordinary plan reports an error, such as an unknown topic.
		return names, errors.Join(errNoSheet, u.reader.Failure())
	}
	if q.listIsUniverse {
		u.scope.drops = exclusions{}
	}
	return names, nil
}

// set stores the first result of a block as the values of a chunk.
func (s *sheetColumn) set(chunk int, results *expr.Results, block *subjectBlock) {
	stored := &s.chunks[chunk]
	switch s.typ {
	case expr.Text, expr.Set:
		stored.texts = results.TextColumn(0)
		s.bytes += stored.texts.Bytes()
		return
	case expr.Condition:
		stored.numbers = make([]float64, model.ChunkRows)
		for row := range stored.numbers {
			stored.numbers[row] = numberOfTruth(results.Condition(0), row)
		}
	default:
		if stored.numbers = results.Numbers(0); !block.isView(stored.numbers) {
			stored.numbers = slices.Clone(stored.numbers)
		}
	}
	stored.present = expr.Present(stored.numbers)
	s.bytes += viewBytes
}

// isView reports whether some values are those of the view that the block has read last. The
// computed rows of a view never change.
func (s *subjectBlock) isView(values []float64) bool {
	holdsValues := func(v *columnView) bool { return v != nil && &v.values[0] == &values[0] }
	return s.derivation != nil && slices.ContainsFunc(s.derivation.views, holdsValues)
}
