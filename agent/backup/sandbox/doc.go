// Package sandbox runs the check of a restore drill under bubblewrap.
//
// A restored service believes that it is the original: it would send mail, or write to the original's archive. So the
// script sees only the host's programs and the restored files, and has no network.
package sandbox
