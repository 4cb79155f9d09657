// Package table stores the objects of the simulated server as rows in tables. It is generic:
// a [Schema] describes each table, and the package derives from it what clients may write, how
// filters work, what happens to references, and the data file.
//
// Like the real server, it is tolerant: it accepts "5" for 5, a name for a reference, and members
// that it doesn't know.
//
// Every change is in the data file before Change returns, so a killed server restarts with
// everything it has acknowledged. The file isn't synced, because crashes of the machine aren't
// simulated.
package table
