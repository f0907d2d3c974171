package protocol

// FeatureGrants is the HELLO feature of nodes that show end users and restricted users only what
// was granted to them. It covers ListSubjects.Permitted, ListValues.Permitted, Screen.TopPerFirst
// and Screen.TopPerSkips. Every request of an end user for a saved screen needs it too, because an
// older node would accept the request, and reveal more than the screen grants.
const FeatureGrants = "grants"

// isForEndUser reports whether a request resolves or runs a saved screen for an end user.
func isForEndUser(m Message) bool {
	if r, ok := m.(*Resolve); ok {
		m = &r.Request
	}
	q, ok := m.(Screening)
	return ok && q.Question().EndUserRows > 0
}
