package model

// WithCatalog returns a copy of the root with another catalog. It is only for resolving names and
// compiling expressions: it has no reports for the tables that the catalog adds.
func (r *Root) WithCatalog(c *Catalog) *Root {
	with := *r
	with.catalog, with.awaitsSubjects = c, len(r.all) == 0
	return &with
}

// AwaitsSubjects reports whether the root is from WithCatalog and has no subjects. It then accepts
// any topic, kind of tag and subject, so that screens can be saved before the data arrives.
func (r *Root) AwaitsSubjects() bool { return r.awaitsSubjects }
