// Package bucketapi has the routes for buckets: their owners, checks and locks, and their costs.
package bucketapi
