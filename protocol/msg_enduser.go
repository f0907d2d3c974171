package protocol

// FeatureEndUsers is the HELLO feature for Screen.Only, Screen.EndUserRows, Page.EndUser and
// Page.MaxCursors. An end user is a customer of an application, who may run saved screens but must
// not learn their definitions (docs/reference/end-users.md).
const FeatureEndUsers = "end_users"

// ForEndUser is the Detail of an error that may be shown to an end user, because its message
// reveals no definition.
const ForEndUser = "end user"
