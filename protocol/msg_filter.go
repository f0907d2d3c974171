package protocol

// FeatureFilters is the HELLO feature for Screen.Filters and Screen.Select.
const FeatureFilters = "filters"

// MaxFilters is the maximum number of filters of a request.
const MaxFilters = 64

// ScreenFilter is a condition on one column of a saved screen. Its values are data, and are never
// parsed as an expression. Bounds are inclusive, and a missing value passes no filter.
type ScreenFilter struct {
	Column string `wire:"column"`
	// Min and Max are the bounds of a number.
	Min Optional[float64] `wire:"min"`
	Max Optional[float64] `wire:"max"`
	// From and To are the bounds of a date, as YYYY-MM-DD. An empty bound is open.
	From string `wire:"from"`
	To   string `wire:"to"`
	// In lists the texts that pass. A column of tags passes if any of its texts is listed.
	In []string `wire:"in,max=maxList"`
	// Contains is a substring that a text must contain, ignoring case.
	Contains string `wire:"contains"`
}
