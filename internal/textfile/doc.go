// Package textfile reads text files that people write: configuration, passwords, keys,
// certificates and tables.
//
// Editors, shells and spreadsheets save the same text differently: with or without a
// byte-order mark, in UTF-8 or UTF-16, with Windows or Unix line endings. [Decode] returns the
// same text for all of them. It rejects code pages such as Windows-1252, because a file doesn't
// say which one it uses; the error names the line and says what to do. Files that the program
// itself has written are not read this way.
package textfile
