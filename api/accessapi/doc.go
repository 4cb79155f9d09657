// Package accessapi has the routes for users, groups, sessions, tokens, access lists and approvals.
package accessapi
