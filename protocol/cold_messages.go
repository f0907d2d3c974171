package protocol

// This file connects cold messages to the tag-driven codec: each message has a layout, and methods
// that use it. The remaining cold messages declare their layouts and methods next to their types.
var (
	selectSnapshotLayout = layoutOf[SelectSnapshot]()
	selectPeriodLayout   = layoutOf[SelectPeriod]()
	errorLayout          = layoutOfReply[Error]()
	helloLayout          = layoutOf[Hello]()
	welcomeLayout        = layoutOfReply[Welcome]()
	prepareLayout        = layoutOf[Prepare]()
	handleLayout         = layoutOf[Handle]()
	deleteLayout         = layoutOf[Delete]()
	putSubjectsLayout    = layoutOf[PutSubjects]()
	putTablesLayout      = layoutOf[PutTables]()
	removeLayout         = layoutOf[Remove]()
	renameLayout         = layoutOf[Rename]()
	removedLayout        = layoutOf[Removed]()
	subjectListLayout    = layoutOfReply[SubjectList]()
	valueListLayout      = layoutOfReply[ValueList]()
	statListLayout       = layoutOfReply[StatList]()
	importListLayout     = layoutOfReply[ImportList]()
	requestListLayout    = layoutOfReply[RequestList]()
	catalogLayout        = layoutOfReply[Catalog]()
	clusterStatusLayout  = layoutOfReply[ClusterStatus]()
	removeMemberLayout   = layoutOf[RemoveMember]()
	backupLayout         = layoutOf[Backup]()
	backupPartLayout     = layoutOf[BackupPart]()
	restoreLayout        = layoutOf[Restore]()
	restoreStateLayout   = layoutOf[RestoreState]()
)

// AppendTo appends the message.
func (e *Error) AppendTo(dst []byte) []byte { return errorLayout.appendTo(dst, e) }

// Decode reads the message, which owns what it holds.
func (e *Error) Decode(payload []byte) error { return errorLayout.decodeMessage(payload, e) }

// AppendTo appends the message.
func (h *Hello) AppendTo(dst []byte) []byte { return helloLayout.appendTo(dst, h) }

// Decode reads the message.
func (h *Hello) Decode(payload []byte) error { return helloLayout.decodeMessage(payload, h) }

// AppendTo appends the message.
func (w *Welcome) AppendTo(dst []byte) []byte { return welcomeLayout.appendTo(dst, w) }

// Decode reads the message, which owns what it holds.
func (w *Welcome) Decode(payload []byte) error { return welcomeLayout.decodeMessage(payload, w) }

// AppendTo appends the message.
func (p *Prepare) AppendTo(dst []byte) []byte { return prepareLayout.appendTo(dst, p) }

// Decode reads the message.
func (p *Prepare) Decode(payload []byte) error { return prepareLayout.decodeMessage(payload, p) }

// AppendTo appends the message.
func (h *Handle) AppendTo(dst []byte) []byte { return handleLayout.appendTo(dst, h) }

// Decode reads the message.
func (h *Handle) Decode(payload []byte) error { return handleLayout.decodeMessage(payload, h) }

// AppendTo appends the message.
func (d *Delete) AppendTo(dst []byte) []byte { return deleteLayout.appendTo(dst, d) }

// Decode reads the message.
func (d *Delete) Decode(payload []byte) error { return deleteLayout.decodeMessage(payload, d) }

func (d *Delete) decode(c *cursor) { deleteLayout.decode(c, d) }

// AppendTo appends the message.
func (p *PutSubjects) AppendTo(dst []byte) []byte { return putSubjectsLayout.appendTo(dst, p) }

// Decode reads the message.
func (p *PutSubjects) Decode(payload []byte) error {
	return putSubjectsLayout.decodeMessage(payload, p)
}

func (p *PutSubjects) decode(c *cursor) { putSubjectsLayout.decode(c, p) }

// AppendTo appends the message.
func (p *PutTables) AppendTo(dst []byte) []byte { return putTablesLayout.appendTo(dst, p) }

// Decode reads the message.
func (p *PutTables) Decode(payload []byte) error {
	return putTablesLayout.decodeMessage(payload, p)
}

func (p *PutTables) decode(c *cursor) { putTablesLayout.decode(c, p) }

// AppendTo appends the message.
func (r *Remove) AppendTo(dst []byte) []byte { return removeLayout.appendTo(dst, r) }

// Decode reads the message.
func (r *Remove) Decode(payload []byte) error { return removeLayout.decodeMessage(payload, r) }

func (r *Remove) decode(c *cursor) { removeLayout.decode(c, r) }

// AppendTo appends the message.
func (r *Rename) AppendTo(dst []byte) []byte { return renameLayout.appendTo(dst, r) }

// Decode reads the message.
func (r *Rename) Decode(payload []byte) error { return renameLayout.decodeMessage(payload, r) }

func (r *Rename) decode(c *cursor) { renameLayout.decode(c, r) }

// AppendTo appends the message.
func (r *Removed) AppendTo(dst []byte) []byte { return removedLayout.appendTo(dst, r) }

// Decode reads the message.
func (r *Removed) Decode(payload []byte) error { return removedLayout.decodeMessage(payload, r) }

// AppendTo appends the message.
func (sl *SubjectList) AppendTo(dst []byte) []byte { return subjectListLayout.appendTo(dst, sl) }

// Decode reads the message, which owns what it holds.
func (sl *SubjectList) Decode(payload []byte) error {
	return subjectListLayout.decodeMessage(payload, sl)
}

// AppendTo appends the message.
func (v *ValueList) AppendTo(dst []byte) []byte { return valueListLayout.appendTo(dst, v) }

// Decode reads the message, which owns what it holds.
func (v *ValueList) Decode(payload []byte) error {
	return valueListLayout.decodeMessage(payload, v)
}

// AppendTo appends the message.
func (s *StatList) AppendTo(dst []byte) []byte { return statListLayout.appendTo(dst, s) }

// Decode reads the message, which owns what it holds.
func (s *StatList) Decode(payload []byte) error { return statListLayout.decodeMessage(payload, s) }

// AppendTo appends the message.
func (i *ImportList) AppendTo(dst []byte) []byte { return importListLayout.appendTo(dst, i) }

// Decode reads the message, which owns what it holds.
func (i *ImportList) Decode(payload []byte) error {
	return importListLayout.decodeMessage(payload, i)
}

// AppendTo appends the message.
func (r *RequestList) AppendTo(dst []byte) []byte { return requestListLayout.appendTo(dst, r) }

// Decode reads the message, which owns what it holds.
func (r *RequestList) Decode(payload []byte) error {
	return requestListLayout.decodeMessage(payload, r)
}

// AppendTo appends the message.
func (c *Catalog) AppendTo(dst []byte) []byte { return catalogLayout.appendTo(dst, c) }

// Decode reads the message, which owns what it holds.
func (c *Catalog) Decode(payload []byte) error { return catalogLayout.decodeMessage(payload, c) }

// AppendTo appends the message.
func (c *ClusterStatus) AppendTo(dst []byte) []byte { return clusterStatusLayout.appendTo(dst, c) }

// Decode reads the message, which owns what it holds.
func (c *ClusterStatus) Decode(payload []byte) error {
	return clusterStatusLayout.decodeMessage(payload, c)
}

// AppendTo appends the message.
func (r *RemoveMember) AppendTo(dst []byte) []byte { return removeMemberLayout.appendTo(dst, r) }

// Decode reads the message.
func (r *RemoveMember) Decode(payload []byte) error {
	return removeMemberLayout.decodeMessage(payload, r)
}

// AppendTo appends the message.
func (b *Backup) AppendTo(dst []byte) []byte { return backupLayout.appendTo(dst, b) }

// Decode reads the message.
func (b *Backup) Decode(payload []byte) error { return backupLayout.decodeMessage(payload, b) }

// AppendTo appends the message.
func (b *BackupPart) AppendTo(dst []byte) []byte { return backupPartLayout.appendTo(dst, b) }

// Decode reads the message.
func (b *BackupPart) Decode(payload []byte) error {
	return backupPartLayout.decodeMessage(payload, b)
}

// AppendTo appends the message.
func (r *Restore) AppendTo(dst []byte) []byte { return restoreLayout.appendTo(dst, r) }

// Decode reads the message.
func (r *Restore) Decode(payload []byte) error { return restoreLayout.decodeMessage(payload, r) }

// AppendTo appends the message.
func (r *RestoreState) AppendTo(dst []byte) []byte { return restoreStateLayout.appendTo(dst, r) }

// Decode reads the message.
func (r *RestoreState) Decode(payload []byte) error {
	return restoreStateLayout.decodeMessage(payload, r)
}

// AppendTo appends the message.
func (s *SelectSnapshot) AppendTo(dst []byte) []byte { return selectSnapshotLayout.appendTo(dst, s) }

// Decode reads the message, which borrows from payload.
func (s *SelectSnapshot) Decode(payload []byte) error {
	return selectSnapshotLayout.decodeMessage(payload, s)
}

// AppendTo appends the message.
func (s *SelectPeriod) AppendTo(dst []byte) []byte { return selectPeriodLayout.appendTo(dst, s) }

// Decode reads the message, which borrows from payload.
func (s *SelectPeriod) Decode(payload []byte) error {
	return selectPeriodLayout.decodeMessage(payload, s)
}
