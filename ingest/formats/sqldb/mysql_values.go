package sqldb

import (
	"database/sql/driver"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// mysqlKinds are the kinds of types by name; others are text. The session's zone is UTC, so that a
// TIMESTAMP is unambiguous.
var mysqlKinds = map[string]Kind{
	"TINYINT": Decimal, "SMALLINT": Decimal, "MEDIUMINT": Decimal, "INT": Decimal, "BIGINT": Decimal, "DECIMAL": Decimal,
	"YEAR": Decimal, "FLOAT": Float32, "DOUBLE": Float64, "BIT": Bits, "DATE": Local, "DATETIME": Local, "TIMESTAMP": Instant,
	"SET": Set, "JSON": JSON,
}

// scan sets the columns of a result, and returns the function that reads its next row.
func (r *Rows) scan(result driver.Rows) (next func() ([][]byte, error), _ error) {
	names := result.Columns()
	if len(names) == 0 {
		return nil, errNoColumns
	}
	scales := make([]int64, len(names))
	for i, name := range names {
		typ := strings.TrimPrefix(result.(driver.RowsColumnTypeDatabaseTypeName).ColumnTypeDatabaseTypeName(i), "UNSIGNED ")
		c := Column{Name: name, Kind: mysqlKinds[typ]}
		if strings.HasSuffix(typ, "INT") {
			c.Width = zerofillWidth(result, i)
		}
		_, scales[i], _ = result.(driver.RowsColumnTypePrecisionScale).ColumnTypePrecisionScale(i)
		r.Columns = append(r.Columns, c)
	}
	values, texts := make([]driver.Value, len(names)), make([][]byte, len(names))
	columns := r.Columns // Tally shortens those of r
	return func() ([][]byte, error) {
		if err := result.Next(values); err != nil {
			return nil, err
		}
		for i, v := range values {
			texts[i] = appendMySQL(texts[i][:0], v, scales[i])
			for v != nil && len(texts[i]) < columns[i].Width {
				texts[i] = slices.Insert(texts[i], 0, '0')
			}
		}
		return texts, nil
	}, nil
}

// zerofillWidth returns the width of a ZEROFILL column, or 0. The driver drops the zeros and
// exports neither the flag nor the width. Every test with MySQL fails if it renames these fields.
func zerofillWidth(result driver.Rows, column int) int {
	const zerofill, maxWidth = 64, 255
	field := reflect.ValueOf(result).Elem().FieldByName("rs").FieldByName("columns").Index(column)
	if field.FieldByName("flags").Uint()&zerofill == 0 {
		return 0
	}
	return int(min(field.FieldByName("length").Uint(), maxWidth))
}

// appendMySQL appends a value as text. scale is the number of decimals that its column declares.
func appendMySQL(dst []byte, value driver.Value, scale int64) []byte {
	const maxScale = 30
	float := func(v float64, bits int) []byte {
		if scale <= maxScale { // the server rounds such a column only when it prints it
			v, _ = strconv.ParseFloat(strconv.FormatFloat(v, 'f', int(scale), 64), bits) // it is a number of that size
		}
		return strconv.AppendFloat(dst, v, 'g', -1, bits)
	}
	switch v := value.(type) {
	case nil:
		return dst
	case []byte:
		return append(dst, v...)
	case int64:
		return strconv.AppendInt(dst, v, 10)
	case float32:
		return float(float64(v), 32)
	case float64:
		return float(v, 64)
	}
	return fmt.Append(dst, value)
}
