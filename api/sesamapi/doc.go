// Package sesamapi has the routes for the objects, conflicts and credentials of SEP sesam servers,
// and for requests to the servers.
package sesamapi
