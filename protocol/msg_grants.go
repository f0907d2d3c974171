package protocol

// FeatureGrants is the HELLO feature of nodes that show end users and restricted users only what
// was granted to them. It covers ListSubjects.Permitted, ListValues.Permitted, Screen.TopPerFirst
// and Screen.TopPerSkips.
const FeatureGrants = "grants"
