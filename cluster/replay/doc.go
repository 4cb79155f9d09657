// Package replay lets a starting manager rebuild its state from its own log before there is a
// leader.
package replay
