// Package sesamdoc reads, copies and compares the JSON documents of SEP sesam servers.
package sesamdoc
