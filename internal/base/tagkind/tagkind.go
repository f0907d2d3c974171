// Package tagkind has the reserved kinds of tags, which the store, the engine and imports share.
package tagkind

// Hidden is the kind of the tag that hides a subject. No other kind may have a comma, so no data of
// an earlier release has this kind.
const Hidden = "hidden,by"
