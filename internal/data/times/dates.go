package times

import (
	"errors"
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrNoRange is the error of a step without a range of dates.
var ErrNoRange = errors.New("every requires a range of dates, such as 2016-01..2016-12")

// Dates reads the dates of a back-test as AsOf does: times and ranges FIRST..LAST, separated by
// commas. A range has the ends of the days, weeks or months from the start of FIRST to the end of
// LAST. If every is 0, it has the month ends from the end of FIRST on.
func Dates(text string, every protocol.Every) ([]int64, error) {
	if every != 0 && !strings.Contains(text, "..") {
		return nil, ErrNoRange
	}
	var dates []int64
	for item := range strings.SplitSeq(text, ",") {
		more, err := datesOf(strings.TrimSpace(item), every)
		if err != nil {
			return nil, err
		}
		if dates = append(dates, more...); len(dates) > protocol.MaxBacktestDates {
			return nil, fmt.Errorf("more than %d dates", protocol.MaxBacktestDates)
		}
	}
	return dates, nil
}

// datesOf reads one time or range.
func datesOf(item string, every protocol.Every) ([]int64, error) {
	from, to, isRange := strings.Cut(item, "..")
	first, err := parseAsOf(from)
	if err != nil || !isRange {
		return []int64{first.Upper()}, err
	}
	start := first.Lower()
	if every == 0 {
		start, every = first.Upper(), protocol.EveryMonth
	}
	end, err := AsOf(to)
	if err != nil {
		return nil, err
	}
	if end < start {
		return nil, fmt.Errorf("%s is before the first %s", to, every)
	}
	return every.Ends(start, end)
}

// TradingDay is the step of a backtest whose dates the node takes from the prices.
const TradingDay = "trading-day"

// ParseStep reads the step of a backtest: that of protocol.ParseEvery, or TradingDay.
func ParseStep(name string) (every protocol.Every, tradingDays bool, err error) {
	if name == TradingDay {
		return 0, true, nil
	}
	if every, err = protocol.ParseEvery(name); err != nil {
		err = errors.New("expected " + TradingDay + ", day, week or month")
	}
	return every, false, err
}

// TradingRange reads one range FIRST..LAST, and returns the ends of the first and the last day that
// end within it.
func TradingRange(text string) ([]int64, error) {
	from, to, isRange := strings.Cut(strings.TrimSpace(text), "..")
	if !isRange || strings.Contains(text, ",") {
		return nil, fmt.Errorf("%w; %s takes exactly one", ErrNoRange, TradingDay)
	}
	first, err := parseAsOf(from)
	if err != nil {
		return nil, err
	}
	end, err := AsOf(to)
	if err != nil {
		return nil, err
	}
	return []int64{protocol.DayStart(first.Lower()) + protocol.SecondsPerDay - 1, protocol.DayStart(end+1) - 1}, nil
}
