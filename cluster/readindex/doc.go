// Package readindex lets concurrent linearizable reads share their calls to other managers, and
// lets a closing node wait for the checks of its leadership that are in progress.
package readindex
