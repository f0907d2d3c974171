package catalogfile

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// field is a key of the file. Reading, dumping and comparing all use the same lists of fields.
type field = schema.Field

func tableFields(t *protocol.Table) []field {
	return beginWith(schema.TableFields(t), "default_report_type", "cadence", "series", "market_zone", "local_midnights", "rows_table")
}

func indicatorFields(in *protocol.Indicator) []field {
	return beginWith(schema.IndicatorFields(in), "code", "kind", "per_share", "shares")
}

// beginWith moves some fields to the front. Users keep dumps under version control, so the order of
// the keys is stable.
func beginWith(fields []field, keys ...string) []field {
	for to, key := range keys {
		from := slices.Index(schema.Keys(fields), key)
		moved := fields[from]
		fields = slices.Insert(slices.Delete(fields, from, from+1), to, moved)
	}
	return fields
}
