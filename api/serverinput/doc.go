// Package serverinput completes the address and the fingerprint of a SEP sesam server as people type them.
package serverinput
