package protocol

// FeatureFilters is the feature of HELLO for Filters and Select of a Screen.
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
	// From and To are the bounds of a date, as YYYY-MM-DD; "" = none.
	From string `wire:"from"`
	To   string `wire:"to"`
	// In lists the texts that pass. A tag passes if one of its texts does.
	In []string `wire:"in,max=maxList"`
	// Contains is a substring that a text must have, in upper or lower case.
	Contains string `wire:"contains"`
}
