// Package preview says who gains or loses access on SEP sesam servers by a change. It names groups, roles and the
// entries of lists, but no effective rights: a server's rules for those are unknown.
package preview
