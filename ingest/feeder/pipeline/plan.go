package pipeline

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Plan says how the columns of the source become records.
type Plan struct {
	*dataset.Converter
	table  protocol.Table
	Fields []sqldb.Column // of the source
	Mapped []int          // the fields that are used
	Key    []int          // the fields that identify a row
	keyTag string         // of a feed with an ID column, whose identity is that column; otherwise ""

	names  []string // under which the fields are read
	filled []string // the indicators that fields have values for

	marker actionMarker

	subject      []int // the fields that have the subject
	ordered      bool  // of the rows that share an identity, the last one wins: see ordersBeyond
	refersByText bool  // the only such field has IDs that are text or bytes

	lead *atomic.Pointer[leadLimit] // The plans of a feed share it.

	lost []int // The last row has bad cells in these places of Columns.

	Reserved []int // the places in Columns of the indicators of the feed's Stage
}

// descriptiveColumns are the canonical columns that an application may well add to its reports with
// another meaning.
var descriptiveColumns = []string{"name", "status", "category", "topics", "period", "listing_date", "effective"}

// Target returns the table that the plan fills. The caller must not change it.
func (p *Plan) Target() *protocol.Table { return &p.table }

// Names returns the names of some columns.
func (p *Plan) Names(fields []int) (names []string) {
	for _, i := range fields {
		names = append(names, p.Fields[i].Name)
	}
	return names
}

// attributes returns those that the rows can set.
func (p *Plan) attributes() protocol.SubjectUpdate {
	u := p.Attributes()
	if p.keyTag != "" {
		u.Set, u.Tags = u.Set|protocol.FieldTags, append(u.Tags, protocol.Tag{Kind: p.keyTag})
	}
	return u
}

// Digest returns a short hash of some values, for a cursor.
func Digest(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:6])
}

func (p *Plan) digest() string { return Digest(p.Names(p.Mapped)) }

// Destination returns the table of the feed's record.
func (p *Plan) Destination() string {
	if p.HasReports() {
		return p.table.Name
	}
	return ""
}

// describe returns the names and values of some fields of a row.
func (p *Plan) describe(row *dataset.Row, fields []int) string {
	var parts []string
	for _, i := range fields {
		parts = append(parts, fmt.Sprintf("%s=%.60q", p.Fields[i].Name, row.Fields[i]))
	}
	return strings.Join(parts, ", ")
}

// mappedNames returns the names under which the used fields are read.
func (p *Plan) mappedNames() (names []string) {
	for _, i := range p.Mapped {
		names = append(names, p.names[i])
	}
	return names
}
