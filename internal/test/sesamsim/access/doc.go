// Package access authenticates and authorises users: it keeps sessions, checks passwords and
// directories, and computes the rights of a user from groups, roles and access lists.
//
// It reads and changes the tables of users and groups, but knows nothing of the calls that edit
// them.
package access
