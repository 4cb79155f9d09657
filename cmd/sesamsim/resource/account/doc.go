// Package account has the resources that decide who may do what: users, groups, roles, external
// groups, access lists and credentials.
package account
