// Package accessapi has the routes for users, groups, tokens, access lists and approvals.
package accessapi
