// Package fsmtest provides states for tests: empty, populated, or with a SEP sesam server. A test
// changes its state by commands, as a cluster of one manager would.
package fsmtest
