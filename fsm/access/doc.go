// Package access defines the rows that decide who may do what: users, groups, rights, tokens,
// access lists and approvals.
package access
