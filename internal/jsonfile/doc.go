// Package jsonfile reads and writes the small JSON files of a process, such as secrets.json, so
// that different versions of the program can share them.
//
// Each file states its format. A program refuses files in a newer format than it supports. When it
// rewrites a file, it keeps the keys that it does not know, so that they survive a temporary
// downgrade.
package jsonfile
