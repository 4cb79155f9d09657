// Package logdedup limits how often a recurring log message is written, so that a loop that retries
// every second does not fill the log.
//
// The package imports nothing of this module.
package logdedup
