// Package spreadsheet writes tables as CSV that spreadsheet programs open safely.
package spreadsheet
