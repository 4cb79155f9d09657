// Package folders lists folders of this host for people who choose what to back up. It never waits
// long: a file system whose server is down does not stop it.
package folders
