// Package fsm is the replicated state of a grid: its rows and tables, the views that read them, and the
// transaction [Tx] in which a command changes them.
//
// The files of a noun begin with its name, as user.go and user_account.go do. The commands that change it are
// in package command, and package machine applies them.
//
// The package gives two guarantees:
//
//   - The state after an entry depends only on the state before it and on the entry.
//     Commands use no clock, random numbers, environment, files or network. Such
//     values are put into the entry before it is proposed.
//   - A [View] never changes. It is created when entries are committed, so everything
//     that is read through one view belongs to one index.
//
// Commands, fields and tables belong to a version of the stored formats, and the state says which
// version is active: see [Version]. Golden files of package machine hold each released version as
// it was.
//
// Rows are never modified in place: a command copies a row, changes the copy and stores it.
package fsm
