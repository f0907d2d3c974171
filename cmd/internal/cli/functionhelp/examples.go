package functionhelp

// example is a screen that shows a function at work.
type example struct {
	data *dataSet
	// columns are expressions. The last calls the function, and the others show its inputs.
	columns []string
}

// dataSet is data that every user can load.
type dataSet struct {
	// name says what the data is, and how to get it.
	name string
	// flags select a few subjects at a date for which the data is complete.
	flags string
}

var (
	sample = dataSet{
		name:  "the sample (kamaitachi node -sample)",
		flags: "-at 2016-12-31 -sort revenue_ttm -limit 5",
	}
	market = dataSet{
		name:  "the realistic market (docs/guides/markets.md#a-realistic-sample-market)",
		flags: "-table px -topic listed -at 2023-12-29 -limit 5",
	}
)

func onSample(columns ...string) example { return example{&sample, columns} }

func onMarket(columns ...string) example { return example{&market, columns} }
