// Package tagkind has the reserved kinds of tags, which the store, the engine and imports share.
package tagkind

import "strings"

// Hidden is the kind of the tag that hides a subject. No other kind may have a comma, so no data of
// an earlier release has this kind.
const Hidden = "hidden,by"

// Alias is the kind of a tag whose texts are other names of a subject, by which a search finds it.
// Every kind that begins with AliasPrefix, such as "alias.isin", has the same effect.
const (
	Alias       = "alias"
	AliasPrefix = Alias + "."
)

// FormerKey is the kind of the aliases that were once the key of a subject. They also find the
// subject wherever a read names a key.
const FormerKey = AliasPrefix + "former_key"

// IsAlias reports whether the texts of a kind are other names of a subject.
func IsAlias(kind string) bool { return kind == Alias || strings.HasPrefix(kind, AliasPrefix) }

// TextOfKey returns the text of the tag FormerKey for a key. A key may have a semicolon but no
// comma, and a tag's text may have a comma but no semicolon, so one stands for the other.
func TextOfKey(key string) string { return strings.ReplaceAll(key, ";", ",") }

// KeyOfText reverses TextOfKey.
func KeyOfText(text string) string { return strings.ReplaceAll(text, ",", ";") }
