// Package account has the resources for access control: users, groups, roles, external
// groups, access lists and credentials.
package account
