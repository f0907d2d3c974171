package sqlsource

// dialect has the SQL that differs between servers, beyond what package sqldb hides.
type dialect struct {
	clock      []string // queries whose numbers are the fields of source.Clock
	utc        string   // follows the constant of an instant
	sumOfTimes string   // a format for the name of a column
}

const sumOfNumbers = "sum(%s + 0)"

var postgres = dialect{
	clock:      []string{"SELECT extract(epoch FROM now()), extract(timezone FROM now()), extract(epoch FROM now() - pg_postmaster_start_time())"},
	utc:        "+00",
	sumOfTimes: "sum(extract(epoch FROM %s)::numeric) FILTER (WHERE isfinite(%[1]s))",
}

var mysql = dialect{
	clock: []string{
		"SELECT unix_timestamp(), coalesce(timestampdiff(SECOND, now(), convert_tz(now(), '+00:00', @@global.time_zone)), 0)",
		"SHOW GLOBAL STATUS LIKE 'Uptime'",
	},
	sumOfTimes: sumOfNumbers,
}
