package generator

import (
	"bufio"
	"cmp"
	_ "embed" // the catalog
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

//go:embed realistic_catalog.yaml
var realisticCatalog string

// realisticFiles are the files of a market, which
// docs/internals/spec/markets.md#the-realistic-market describes.
var realisticFiles = map[string]func(*Realistic, *rowWriter){
	"catalog.yaml":  func(_ *Realistic, w *rowWriter) { w.text(strings.TrimSpace(realisticCatalog)).end() },
	"companies.csv": (*Realistic).writeCompanies,
	"finance.csv":   (*Realistic).writeStatements,
	"px.csv":        (*Realistic).writePrices,
	"fx.csv":        (*Realistic).writeRates,
	"hours.csv":     (*Realistic).writeHours,
	"renames.csv":   (*Realistic).writeRenames,
	"truth.csv":     (*Realistic).writeTruth,
}

// WriteFiles writes the named files of the market, or all files, into a directory, which it creates
// if necessary. If any of them exists, it writes nothing and the error wraps os.ErrExist.
func (r *Realistic) WriteFiles(dir string, names ...string) error {
	if len(names) == 0 {
		names = slices.Sorted(maps.Keys(realisticFiles))
	}
	for _, name := range names {
		if realisticFiles[name] == nil {
			return fmt.Errorf("%w: a realistic market has no file %q", dataset.ErrOptions, name)
		}
		if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
			return fmt.Errorf("%s: %w; remove it, or choose another directory", filepath.Join(dir, name), os.ErrExist)
		}
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	for _, name := range names {
		f, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		w := &rowWriter{to: bufio.NewWriterSize(f, 1<<20), dates: map[int64]string{}}
		realisticFiles[name](r, w)
		if err := errors.Join(w.to.Flush(), f.Close()); err != nil { // Flush repeats an earlier error
			return err
		}
	}
	return nil
}

// eachCompany calls write for each company until w has failed.
func (r *Realistic) eachCompany(w *rowWriter, write func(*Company)) {
	for c := range r.Companies() {
		if write(c); w.err != nil {
			return
		}
	}
}

func (r *Realistic) writeCompanies(w *rowWriter) {
	w.text("subject,effective,topics,name,listing_date,fiscal_year_end,tag.exchange,tag.currency,tag.sector,tag.industry,status").end()
	unchanged := make([]string, 7)
	r.eachCompany(w, func(c *Company) {
		w.text(c.Key, "", "", c.Name).days(c.Listed).numbers(float64(c.FiscalYearEnd))
		w.text(c.Exchange.Name, c.Exchange.Currency, c.Sector, c.Industry, "").end()
		w.text(c.Key).days(c.Listed).text(ListedTopic).text(unchanged...).text("").end()
		if c.Delisted.Given {
			w.text(c.Key).days(c.Delisted.Seconds).text(delistedTopic).text(unchanged...).text(protocol.StatusDelisted).end()
		}
	})
}

func (r *Realistic) writeStatements(w *rowWriter) {
	w.text("subject,report_date,declare_date,period,year").text(statementIndicators...)
	for i := len(statementIndicators); i < r.o.Indicators; i++ {
		w.text(fmt.Sprintf("indicator_%03d", i+1))
	}
	w.end()
	r.eachCompany(w, func(c *Company) {
		for _, s := range c.Statements {
			w.text(c.Key).days(s.End, s.Declared).text("Q" + strconv.Itoa(s.Quarter))
			w.numbers(float64(s.Year), s.Revenue, s.Profit, s.EPS, s.Shares, s.Equity, s.Assets).numbers(s.More...).end()
		}
	})
}

// BarIndicators returns the indicators of the table px.
func BarIndicators() []string {
	return []string{"open", "high", "low", "close", "volume", "split", "dividend"}
}

// Values returns the bar as a report of BarIndicators.
func (b *Bar) Values() []float64 {
	return []float64{b.Open, b.High, b.Low, b.Close, b.Volume, cmp.Or(b.Split, protocol.Missing), cmp.Or(b.Dividend, protocol.Missing)}
}

func (r *Realistic) writePrices(w *rowWriter) {
	w.text("subject,report_date").text(BarIndicators()...).end()
	r.eachCompany(w, func(c *Company) {
		for _, b := range c.Bars {
			w.text(c.Key).days(b.Day).numbers(b.Values()...).end()
		}
	})
	for i, day := range r.Days {
		w.text(WorldIndex).days(day).text("", "", "").numbers(r.Index[i]).text("", "", "").end()
	}
}

func (r *Realistic) writeRates(w *rowWriter) {
	w.text("subject,report_date,usd").end()
	for _, e := range r.Exchanges {
		for i, day := range r.Days {
			w.text(e.Currency).days(day).numbers(r.USD[e.Currency][i]).end()
		}
	}
}

func (r *Realistic) writeHours(w *rowWriter) {
	w.text("exchange,zone,date,open,close").end()
	clock := func(d time.Duration) string { return time.Time{}.Add(d).Format("15:04") }
	for _, e := range r.Exchanges {
		for _, day := range r.Days {
			for _, h := range e.HoursOn(day) {
				w.text(e.Name, e.Zone.String()).days(day).text(clock(h.Open), clock(h.Close)).end()
			}
		}
	}
}

func (r *Realistic) writeRenames(w *rowWriter) {
	w.text("date,old,new").end()
	r.eachCompany(w, func(c *Company) {
		if c.Renamed.Given {
			w.days(c.Renamed.Seconds).text(c.FormerKey, c.Key).end()
		}
	})
}

func (r *Realistic) writeTruth(w *rowWriter) {
	w.text("subject,report_date,adjusted_close,total_return_close,revenue_ttm,profit_ttm,eps_ttm,shares").end()
	r.eachCompany(w, func(c *Company) {
		for _, b := range c.Bars {
			last, f := &c.Bars[len(c.Bars)-1], c.FiguresOn(b.Day)
			w.text(c.Key).days(b.Day).numbers(b.AdjustedClose(last), b.TotalReturnClose(last))
			w.numbers(f.Trailing.Revenue, f.Trailing.Profit, f.Trailing.EPS, f.Shares).end()
		}
	})
}

// rowWriter writes CSV whose cells need no quotes.
type rowWriter struct {
	to    *bufio.Writer
	row   []byte
	dates map[int64]string
	err   error
}

func (r *rowWriter) text(cells ...string) *rowWriter {
	for _, cell := range cells {
		r.row = append(append(r.row, cell...), ',')
	}
	return r
}

func (r *rowWriter) days(days ...int64) *rowWriter {
	for _, day := range days {
		if r.dates[day] == "" {
			r.dates[day] = dateOf(day).Format(time.DateOnly)
		}
		r.text(r.dates[day])
	}
	return r
}

func (r *rowWriter) numbers(values ...float64) *rowWriter {
	for _, v := range values {
		if !math.IsNaN(v) {
			r.row = strconv.AppendFloat(r.row, v, 'f', -1, 64)
		}
		r.row = append(r.row, ',')
	}
	return r
}

func (r *rowWriter) end() {
	r.row[len(r.row)-1] = '\n'
	_, r.err = r.to.Write(r.row)
	r.row = r.row[:0]
}
