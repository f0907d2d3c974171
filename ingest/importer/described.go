package importer

import "github.com/kamaitachi/kamaitachi/protocol"

// Described says which attributes of subjects the rows of a source have.
type Described struct {
	Named      protocol.SubjectUpdate // It has only Set, and the kinds of tags.
	Undated    bool                   // A row has attributes and no report date.
	HasReports bool
}

// add adds the attributes of a row. It keeps the kinds of tags.
func (d *Described) add(u *protocol.SubjectUpdate) {
	d.Named.Set |= u.Set
	for _, tag := range u.Tags {
		if !hasKind(d.Named.Tags, tag.Kind) {
			d.Named.Tags = append(d.Named.Tags, protocol.Tag{Kind: tag.Kind})
		}
	}
}

// mayDescribe calls MayDescribe, unless there is no attribute.
func (o *Options) mayDescribe(d *Described) error {
	if o.MayDescribe == nil || d.Named.Set == 0 {
		return nil
	}
	return o.MayDescribe(d)
}
