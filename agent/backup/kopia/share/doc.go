// Package share defines what package source, which reads files, and package divide, which shares
// them among nodes, tell each other during a divided backup. All paths and names are those in the
// snapshot.
package share
