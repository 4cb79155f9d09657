// Package sesamstate defines the rows for SEP sesam servers: the servers, the objects found on
// them, credentials of directories, and conflicts.
package sesamstate
