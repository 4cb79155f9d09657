// Package access has the nouns that decide who may do what: users, groups, rights, tokens, access
// lists and approvals.
package access
