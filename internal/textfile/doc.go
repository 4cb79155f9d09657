// Package textfile reads text files that people write: configuration, passwords, keys,
// certificates and tables.
//
// Editors, shells and spreadsheets save the same text differently: with or without a
// byte-order mark, in UTF-8, UTF-16 or a Windows code page, with Windows or Unix line endings.
// [Decode] returns the same text for all of them, or an error that names the line and says
// what to do. Files that the program itself has written are not read this way.
package textfile
