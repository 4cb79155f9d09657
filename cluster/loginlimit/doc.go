// Package loginlimit delays attempts to guess passwords. It counts logins in memory; the leader
// does so for all managers.
//
// Of this module, the package imports only fsm and fsm/table.
package loginlimit
