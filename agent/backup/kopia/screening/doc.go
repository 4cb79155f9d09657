// Package screening compares a snapshot with earlier ones, and finds what no total shows: files that were encrypted,
// and folders that have lost most of their files. The managers judge the result; see [fsm.Baseline].
//
// A file counts as encrypted if its successor has another class; see [fileclass.IsEncryption]. The successor is in the
// same folder, and is the first of these:
//
//  1. the file with the same name
//  2. a new file whose name begins with the name that has gone, such as offer.pdf.locked
//  3. a new file that is up to 2 KiB larger, if such pairs explain two thirds of the files that have gone
//
// The files of a subfolder that has come or gone count as files of its parent, because ransomware may rename folders.
//
// Folders come and go all day, for example with packages and containers. So losses count only in the source paths, and
// in the folders that hold people's data by convention, such as a home directory.
package screening
