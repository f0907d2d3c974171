package colkind

// IsClose reports whether a column is named like the price that stands for a day, adjusted or not.
func IsClose(name string) bool {
	return Names("close").Has(name) || Words("close").Only(name, Words("price-filler"))
}

// IsPrice reports whether a column is named like any price of a bar or a quote.
func IsPrice(name string) bool {
	return IsClose(name) || Names("last").Has(name) || Pattern("price").MatchString(Plain(name))
}

// IsRevenue reports whether a column is named like the revenue of a company.
func IsRevenue(name string) bool { return Pattern("revenue").MatchString(Plain(name)) }
