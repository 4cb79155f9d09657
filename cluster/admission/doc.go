// Package admission decides which nodes may use which protocol of the members' port. A certificate
// proves who a peer is; only the state says whether it still belongs to the grid.
package admission
