// Package apitest provides test helpers for the API and its packages: a cluster of one manager
// without a network, and fake SEP sesam servers and clients.
package apitest
