// Package clustercmd has the commands about the cluster itself: its start, its settings, its gossip
// keys, and copies and restores of its state.
package clustercmd
