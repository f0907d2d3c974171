package sqldb

// Bytes returns SQL for the printed value of an expression as bytes. Unlike text, bytes sort, group
// and compare without a collation, which may take TPC and TpC for one key. NULL stays NULL.
func (d *Database) Bytes(expression string) string {
	if d.postgres {
		return "convert_to((" + expression + ")::text, 'UTF8')"
	}
	return "CAST(" + expression + " AS BINARY)"
}
