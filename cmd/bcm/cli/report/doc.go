// Package report has the commands that sum up the grid: its status, its history, the next backups, and the report
// of a month.
package report
