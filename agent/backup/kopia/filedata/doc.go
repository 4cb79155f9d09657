// Package filedata reads the data of files from a repository, for restores and verifications. It
// decrypts and decompresses the contents of packs itself, because kopia's own functions copy them
// several times. For formats that it doesn't know, it calls kopia. [PackOrder] sorts files so that
// their data is downloaded only once.
package filedata
