// Package dataset turns files and tables of rows into records: reports and subject attributes.
//
// It reads CSV and NDJSON itself, and any other format as a Table of cells. Reading has three
// steps:
//
//  1. A preview of the first rows determines the separator, the header and the spelling of numbers
//     and dates.
//  2. The header is compiled, with the user's Mapping if there is one, into actions per column.
//  3. The Assembler applies these actions to each row and fills a Record.
//
// A Source streams: a Record borrows its memory until the next call, and only transposed files and
// those with one value per row are held in memory. An invalid row yields a *RowError, after which
// reading continues; any other error is final.
//
// Package cells parses values. ingest/DESIGN.md maps the packages that read other formats, propose
// mappings and write a Source to a node.
//
// # Canonical CSV
//
// The first line names the columns: subject, report_date, then optionally report_type,
// declare_date, period, year, name, status, listing_date, category, topics, tag.KIND, and every
// other column is an indicator of the table, by id or code. Dates are in any form of package times.
// An empty field is "no value"; for an attribute it means "not given", so a file may give the
// attributes of a subject once, on any of its rows. A row with attributes and no report_date is not
// a report: it describes its subject. Several topics or tags are separated by semicolons. Spaces
// around keys, dates, numbers, topics and tags are ignored; those around a name, status, listing
// date or category are kept.
package dataset
