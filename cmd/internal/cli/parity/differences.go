package parity

// difference is a set of rows of the Parity table (docs/legacy/http-compatibility.md). In a model,
// it says in which respects a server behaves as the legacy server does.
type difference uint16

const (
	requiredSubjects difference = 1 << iota
	unknownOrder
	sortColumn
	ignoredIDs
	ignoredTimestamp
	requiredBounds
	untrimmedLists
	unknownTopic
	unlimitedRows
	nullList
	blankText
	repeatedRows
	nullValues
	rowAttributes

	legacyServer difference = 1<<iota - 1
	newServer    difference = 0
)

// differences name the rows of the Parity table, with the most specific first.
var differences = []struct {
	bit        difference
	name, text string
}{
	{requiredSubjects, "no subjects", "the legacy server fails with 500; Kamaitachi ranks the topic, or rejects the request with 400"},
	{unknownOrder, "unknown order", "the legacy server sorts descending; Kamaitachi rejects the request"},
	{sortColumn, "sort by another column", "the legacy server sorts by any column of its database; Kamaitachi rejects the request"},
	{ignoredIDs, "ids", "the legacy server always returns both values; Kamaitachi returns those in ids, and rejects an unknown one"},
	{ignoredTimestamp, "timestamp", "the legacy server ignores it; Kamaitachi applies it"},
	{requiredBounds, "no bounds", "an absent from or to is 0 on the legacy server, and unbounded in Kamaitachi"},
	{untrimmedLists, "spaces in lists", "the legacy server keeps them as part of the key; Kamaitachi trims them"},
	{unknownTopic, "unknown topic", "the legacy server returns nothing; Kamaitachi rejects the request with 404"},
	{unlimitedRows, "large result", "the legacy server has no maximum; Kamaitachi rejects a result above its maximum"},
	{nullList, "empty snapshot", "data is null on the legacy server, and [] in Kamaitachi"},
	{blankText, "blank text", "a NULL in a text column fails the request on the legacy server; Kamaitachi derives the day and the year"},
	{repeatedRows, "repeated rows", "the legacy server returns all rows of a day; Kamaitachi has the last"},
	{nullValues, "NULL values", "they are 0 in a period and first in an ascending sort on the legacy server; Kamaitachi omits them, and sorts them last"},
	{rowAttributes, "names, categories and topics", "each row has its own on the legacy server; Kamaitachi has them for the whole subject"},
}

// has reports whether the set includes a difference.
func (d difference) has(one difference) bool { return d&one != 0 }
