// Package sesamcheck defines the report of a check of a SEP sesam server. The connector writes it, and the API and the
// command line show it. It is not stored.
package sesamcheck
