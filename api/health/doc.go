// Package health judges the state of a grid: its alerts, the protection of each client, the copies of
// repositories, buckets, and the figures of the overview.
//
// It only reads. The API, the metrics and the notifications all show its results, so they agree.
package health
