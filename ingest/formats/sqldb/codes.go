package sqldb

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Subjects lists the subjects of a destination.
type Subjects func(context.Context, *protocol.ListSubjects, *protocol.SubjectList) error

// Each calls a function for every subject, with its initial attributes.
func (s Subjects) Each(ctx context.Context, call func(*protocol.Subject)) error {
	for q := (protocol.ListSubjects{Limit: 1000, At: protocol.At(protocol.MinTime)}); ; {
		var page protocol.SubjectList
		if err := s(ctx, &q, &page); errors.Is(err, protocol.ErrTooLarge) && q.Limit > 1 {
			q.Limit /= 2
			continue
		} else if err != nil {
			return fmt.Errorf("list the subjects: %w", err)
		}
		for _, subject := range page.Subjects {
			call(subject)
			q.After = subject.Key
		}
		if len(page.Subjects) < q.Limit {
			return nil
		}
	}
}

// KeepStoredCodes makes a ZEROFILL column of subjects yield 1 instead of 000001 if only that
// subject is stored, as release 0.2.0 named it. It warns at the first such row. For a user who may
// not list the subjects, it only warns.
func (r *Rows) KeepStoredCodes(ctx context.Context, m *dataset.Mapping, subjects Subjects, warn func(string)) error {
	name, key := m.SubjectColumn()
	at := slices.IndexFunc(r.Columns, func(c Column) bool { return c.Width > 0 && strings.EqualFold(c.Name, name) })
	if at < 0 {
		return nil
	}
	stored := map[string]bool{}
	if err := subjects.Each(ctx, func(s *protocol.Subject) { stored[strings.Clone(s.Key)] = true }); errors.Is(err, protocol.ErrForbidden) {
		warn(fmt.Sprintf("the ZEROFILL column %s keeps its leading zeros, and its subjects may be stored without them: %v", name, err))
	} else if err != nil {
		return err
	}
	fetch, warned := r.fetch, false
	r.fetch = func() ([][]byte, error) {
		values, err := fetch()
		if err != nil || !bytes.HasPrefix(values[at], []byte("0")) {
			return values, err
		}
		code := cmp.Or(strings.TrimLeft(string(values[at]), "0"), "0")
		if short, long := key(code), key(string(values[at])); stored[short] && !stored[long] {
			if values[at] = append(values[at][:0], code...); !warned {
				warned = true
				warn(fmt.Sprintf("subjects that are stored without the leading zeros of the ZEROFILL column %s keep their keys, such as %s "+
					"for %s; kamaitachi subject rename gives them the zeros", name, short, long))
			}
		}
		return values, nil
	}
	return nil
}
