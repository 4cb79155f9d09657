// Package loss compares what the grid will keep and check before and after a change.
//
// It looks only at the rows that have changed, and knows no command. So a new way to the same effect needs no new
// rule. Its texts are stored with approvals, and may only change with a new version of the stored formats.
package loss
