// Package sesamclient derives the definitions of the clients of SEP sesam servers from the state, and plans their
// changes and moves. The results are lists of objects, which jobs write to the servers.
package sesamclient
