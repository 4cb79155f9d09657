// Package sesamsync compares SEP sesam servers with what the cluster wants them to have. It only
// reads the state.
package sesamsync
