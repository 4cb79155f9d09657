// Package protection judges how well each client is protected, from the evidence that the grid has
// for each of its tasks. [Of] decides for the API, alerts, metrics and the daily report; the list of
// requirements is in evidence.go.
package protection
