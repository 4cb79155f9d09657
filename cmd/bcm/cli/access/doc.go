// Package access has the commands for access control: users, groups, access lists,
// tokens and approvals, and those that log in and out.
package access
