package job

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/ingest/importer/members"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var errRestricted = errors.New("the user may use only some tables")

// isRestricted reports whether the user may use only some tables. Of the users with the role read
// or write, only these may not list imports. After any other error the node decides at the write.
func (j *Job) isRestricted(ctx context.Context) bool {
	if j.restricted == nil {
		_, err := j.listImports(ctx)
		j.restricted = new(errors.Is(err, protocol.ErrForbidden))
	}
	return *j.restricted
}

// mayDescribe is importer.Options.MayDescribe.
func (j *Job) mayDescribe(ctx context.Context, d *importer.Described) error {
	if !j.isRestricted(ctx) {
		return nil
	}
	columns := members.Columns(&d.Named)
	err := fmt.Errorf("%w: the rows have attributes of subjects (%s), which require a user with access to all tables",
		errRestricted, strings.Join(columns, ", "))
	if !d.HasReports {
		return err
	}
	remedy := "add -ignore " + shellword.Quote(strings.Join(columns, ","))
	if d.Undated {
		remedy += " -skip notes"
	}
	if j.o.Map != "" {
		remedy = "remove the attributes from the mapping, and ignore their columns"
	}
	if j.o.Words["topic"] != "" {
		remedy += ", and omit -topic"
	}
	return fmt.Errorf("%w; to import only the reports, %s", err, remedy)
}
