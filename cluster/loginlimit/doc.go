// Package loginlimit delays attempts to guess passwords. It counts logins in memory; the leader
// does so for all managers.
package loginlimit
