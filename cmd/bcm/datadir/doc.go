// Package datadir reads and writes the files in the data directory of a node: its identity
// and, on managers, the secrets of the cluster. It also creates the directory of the first
// manager of a new cluster.
package datadir
