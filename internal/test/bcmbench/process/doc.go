// Package process starts, kills and measures processes of the operating system, and waits for
// them. It needs Linux.
package process
