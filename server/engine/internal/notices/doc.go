// Package notices finds what may mislead in a result, and says how to avoid it.
// docs/reference/notices.md lists the notices.
//
// Each notice is a row of a table in rules.go. A rule counts this node's subjects into findings,
// the caller merges the findings of all shards, and the rule describes the merged findings. The
// package reads reports only through a pit.Reader, and never calls another shard.
//
// To add a notice, write its functions in a file of their own, and add its row. A new count is a
// field of tableFindings, and changes the messages between shards.
//
// A remedy sets a field with the words "set FIELD", which the command line replaces by its flag.
//
// A panel's notice describes the date with the largest count. The notices intraday and late_ranks
// instead count the subjects of all dates, over all reports from the first window to the last. In a
// ranking by day, these two examine only the subjects that have rows, starting with the window of
// each subject's first row.
package notices
