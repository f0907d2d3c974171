package cells

import (
	"slices"
	"strings"
)

// currencyNames lists the signs and names of each currency that has several. A bare $ is the US
// dollar, because a file that also has HK$ or CAD uses those for the other dollars.
var currencyNames = [][]string{
	{"USD", "$", "US$", "美元"}, {"EUR", "€", "欧元"}, {"GBP", "£", "￡"}, {"JPY", "¥", "￥", "JP¥", "円", "日元"},
	{"CNY", "¥", "￥", "CN¥", "RMB", "元", "人民币"}, {"HKD", "HK$", "港元", "港币"}, {"CAD", "CA$", "C$"}, {"AUD", "AU$", "A$"},
	{"INR", "₹", "₨", "Rs."}, {"KRW", "₩", "￦"}, {"SGD", "S$"}, {"TWD", "NT$"}, {"NZD", "NZ$"}, {"BRL", "R$"}, {"PLN", "zł"},
}

// SameCurrency reports whether two signs or codes can name one currency.
func SameCurrency(a, b string) bool {
	return a == b || slices.ContainsFunc(currencyNames, func(names []string) bool {
		return slices.Contains(names, a) && slices.Contains(names, b)
	})
}

// CurrencyIn returns the currency sign or code at either end of a text, or "".
func CurrencyIn(text string) string {
	s := spelling{number: strings.Map(narrow, strings.TrimSpace(text))}
	s.cutCurrency()
	return s.currency
}

// AppendMoney appends a cell of the type Money.
func AppendMoney(dst []byte, number, currency string) ([]byte, Type) {
	return append(append(append(dst, number...), ' '), currency...), Money
}

// cutMoney splits the content of a cell of the type Money.
func cutMoney(content string) (number, currency string) {
	number, currency, _ = strings.Cut(content, " ")
	return number, currency
}
