// Package reportapi tells what has happened and what will happen: the history by day, the backups that start
// next, and the report of a month.
package reportapi
