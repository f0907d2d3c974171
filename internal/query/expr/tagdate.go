package expr

import "time"

// tagDate compiles date(tag("kind")).
func (c *compiler) tagDate(n *node, at context) (value, error) {
	v, err := c.operand(n.args[0], at, Set)
	if err == nil {
		v.typ, v.id = Date, c.emit(at, codeDate, Date, v.id)
	}
	return v, err
}

// earliestDays fills dst with the earliest day that each set has, or with missing.
func (s *Sets) earliestDays(dst []float64) []float64 {
	for i := range dst {
		dst[i] = missing
		for _, text := range s.Of(i) {
			if day := dayOfTag(text); day < dst[i] || dst[i] != dst[i] {
				dst[i] = day
			}
		}
	}
	return dst
}

// dayOfTag reads 20240131 or 2024-01-31, and ignores a time after the latter. Any other text is
// missing.
func dayOfTag(text string) float64 {
	const compact = "20060102"
	layout := time.DateOnly
	if n := len(layout); len(text) > n && (text[n] == 'T' || text[n] == ' ') {
		text = text[:n]
	} else if len(text) == len(compact) {
		layout = compact
	}
	t, err := time.Parse(layout, text)
	if err != nil || t.Year() < 1 {
		return missing
	}
	return float64(floorDay(t.Unix()))
}
