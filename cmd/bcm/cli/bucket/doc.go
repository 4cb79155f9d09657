// Package bucket has the commands for the buckets in which storages keep their data: their state,
// their locks and their costs.
package bucket
