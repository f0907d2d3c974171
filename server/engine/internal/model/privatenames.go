package model

// An error or a notice about an unknown key, topic or kind of tag suggests a similar name. All
// tables share these names, so the suggestions would let a restricted user list the names that only
// forbidden tables have. Responses are cached and forwarded without regard to their user, so while
// any user is restricted, nobody gets such suggestions.

// SuggestsNames reports whether a message may suggest the key of a subject, a topic or a kind of
// tag that the request does not name.
func (r *Root) SuggestsNames() bool {
	private := r.dictionaries.PrivateNames
	return private == nil || !private()
}
