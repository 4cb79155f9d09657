// Package buckets judges the state of buckets and estimates their costs, for the API, alerts and
// metrics.
//
// Money appears only for storages whose configuration has prices. The package knows no provider's
// price list.
package buckets
