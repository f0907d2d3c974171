package files

import (
	"fmt"
	"strings"
	"testing"
)

// manyRows returns a header and 20 rows in the form of detects. The format gets the row's number,
// from 10 on. The row odd is added at the end.
func manyRows(header, format, odd string) string {
	rows := []string{header}
	for i := 10; i < 30; i++ {
		rows = append(rows, fmt.Sprintf(format, i))
	}
	return strings.Join(append(rows, odd), "|")
}

func TestDetectProposesNoCodesOrDatesAsIndicators(t *testing.T) {
	const day = "date==2024-03-01"
	for _, c := range [][3]string{
		{manyRows("證券代號,證券名稱,收盤價", "23%d,公司%[1]d,1.5", "2881A,金控,2.5"), day, "subject = 證券代號|收盤價 = 收盤價|!missing =|subjects: 21"},
		{manyRows("Issue,close", "23%d,1.5", "2881A,2.5"), day, "it may be Issue|!Issue = |!missing ="},
		{manyRows("ticker,Local Code,close", "T%d,13%[1]d,1.5", "U,130B,2.5"), day, "close = close|!Local Code = "},
		{manyRows("ticker,innercode,close", "T%d,1%[1]d,1.5", "U,7,2.5"), day, "close = close|!innercode = "},
		{manyRows("ticker,share,close", "T%d,0000%[1]d,1.5", "U,pending,2.5"), day, "close = close|!share = |!missing ="},
		{manyRows("ticker,SIC,close", "T%d,28%[1]d,1.5", "U,unknown,2.5"), day, "close = close|!SIC = "},
		{manyRows("ticker,maturity,close", "T%d,203001%[1]d,1.5", "U,0,2.5"), day, "close = close|!maturity = |have dates: maturity"},
		{manyRows("ticker,maturity,close", "T%d,203001%[1]d,1.5", "U,perpetual,2.5"), day, "close = close|!maturity = |!missing ="},
		{"subject,report_date,cik,close|A,2023,320193,1.5", "", "columns = cik"},
		{manyRows("ticker,volume", "T%d,12%[1]d", "U,halted"), day, "volume = volume|missing = halted"},
		{manyRows("ticker,volume", "T%d,12%[1]d", "U,15K"), day, "volume = volume"},
	} {
		detects(t, c[0], c[1], c[2])
	}
}

func TestDetectFollowsTheLayoutOfTables(t *testing.T) {
	for _, c := range [][3]string{
		{",,,,|,ticker,date,,close|,A,2024-03-01,,1.5", "", `subject = ticker|close = close|![ignore]|subjects: 1 ("A")`},
		{",Price,Close,,Open|,Ticker,A,,A|,2024-03-01,1.5,,2.5", "", `columns = indicators,subjects|subjects: 1 ("A")`},
		{"ticker,date,close|A,2023,1.5|ticker,date,close|B,2023,2.5", "", "date = date|close = close|!missing =|subjects: 2"},
		{"Item,2022-03-31,2023-03-31|Sales,4,5||Item,2023-06-30,2023-09-30|Sales,1,2", "subject==A",
			"columns = dates|indicator = Item|dates: 2022-03-31 to 2023-09-30"},
		{"ticker,date,close|A,2023,1.5||code,day,volume|B,2023,25", "", "close = close|!missing =|warning: 2 rows would be rejected|second header"},
		{"date,a,,date,b|2023-01-31,1,,2023-02-28,2", "subject==A", "a = a|!b = b|warning: column 4 repeats"},
		{"date,a,,date,b|2023-01-31,1,,2023-01-31,2", "subject==A", "a = a|b = b"},
		{"ticker,weight,shares|A,1.5,10|,,|Holdings may change at any time,,", "date==2023", `skip = notes|subjects: 1 ("A")`},
	} {
		detects(t, c[0], c[1], c[2])
	}
}
