// Package resttest serves the whole REST API for tests, on a cluster of one manager without a
// network. It imports all areas of the API, so only external test packages can use it.
package resttest
