// Package traffic finds the transfers to SEP sesam servers that the restart of a node would cut.
//
// Each manager counts its own transfers, and sends the numbers with its heartbeats. They are not stored.
package traffic
