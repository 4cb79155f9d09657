// Package stall notices that a run makes no progress, and knows what it waits for.
//
// The agent puts a [Monitor] into the context of each run. Code that may block names the cause with
// [Monitor.Await], and code that moves data calls [Monitor.Moved]. After a minute without movement, the
// newest cause that has not ended is the reason for the stall.
package stall
