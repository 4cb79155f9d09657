package format

import (
	"fmt"
	"math"
	"strings"
)

// Money formats an amount with two decimals and its currency, such as "1,234.50 USD". The currency
// may be empty.
func Money(amount float64, currency string) string {
	cents := int64(math.Round(amount * 100))
	figure := fmt.Sprintf("%s.%02d", Count(cents/100), cents%100)
	if cents == 0 && amount > 0 {
		figure = "<0.01"
	}

	return strings.TrimSpace(figure + " " + currency)
}

// Estimate formats an amount within a sentence: "about 12.50 USD" or "less than 0.01 USD".
func Estimate(amount float64, currency string) string {
	return strings.Replace("about "+Money(amount, currency), "about <", "less than ", 1)
}
