package httpcompat

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Sample is a data set that POST /api/v2/sample loads into an empty server.
type Sample interface {
	// Load writes the data, and returns the number of reports. b acts with the permissions of the
	// user who sent the request.
	Load(ctx context.Context, b Caller) (reports int, err error)
}

// sampleTimeout bounds all writes of the sample together.
const sampleTimeout = 2 * time.Minute

// serveSample is POST /api/v2/sample. The route requires the role admin, for the formulas; the rows
// require the role write on all tables.
func serveSample(r *request) (response, error) {
	text := cmp.Or(string(r.args().Peek("dry_run")), "false")
	dry, err := strconv.ParseBool(text)
	if err != nil {
		return response{}, decode.FieldError("dry_run", "found %.40q, expected true or false", text)
	}
	if r.env.options.Sample == nil {
		return response{}, protocol.Errorf(protocol.CodeNotFound, "this program has no sample data; kamaitachi node has it")
	}
	ctx, cancel := context.WithTimeout(r.context(), sampleTimeout)
	defer cancel()
	backend, err := r.backend.forSample(ctx)
	if err != nil {
		return response{}, err
	}
	if err := checkEmpty(ctx, r.backend.privileged()); err != nil {
		return response{}, err
	}
	reports := 0
	if !dry {
		if !r.env.loadingSample.CompareAndSwap(false, true) {
			return response{}, protocol.Errorf(protocol.CodeBadRequest, "the sample data is already being loaded")
		}
		defer r.env.loadingSample.Store(false)
		reports, err = r.env.options.Sample.Load(ctx, backend)
	}
	return response{text: fmt.Appendf(nil, `{"reports":%d,"dry_run":%t}`, reports, dry)}, err
}

// checkEmpty returns an error if the server has subjects.
func checkEmpty(ctx context.Context, b operation.Handler) error {
	var l protocol.SubjectList
	if err := b.Subjects(ctx, &protocol.ListSubjects{Limit: 1}, &l); err != nil {
		return err
	}
	if len(l.Subjects) > 0 {
		return protocol.Errorf(protocol.CodeBadRequest, "the sample data loads only into a server without subjects, "+
			"so that it never mixes with other data")
	}
	return nil
}
