// Package exclude decides which files the exclude patterns of a source leave out, and explains
// patterns that have no effect or that other backup programs read differently.
//
// Patterns work as in a .gitignore file in each path of the source. In addition, a pattern can be
// a whole path on the machine. Libraries for .gitignore files know neither whole paths nor names
// with brackets, so patterns are translated to regular expressions here.
//
// The package reads no files and imports no other package of this module.
package exclude
