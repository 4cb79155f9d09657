package order

import "bcm/fsm/table"

// Time is a moment, as in all rows.
type Time = table.Time

// ServerAccess is what a node needs to log in to a SEP sesam server.
type ServerAccess struct {
	ID          string `cbor:"id"`
	Name        string `cbor:"name"`
	Address     string `cbor:"address"` // https://host:port
	Account     string `cbor:"account"`
	Sealed      []byte `cbor:"sealed,omitempty"`   // the password, as stored in the state
	Password    string `cbor:"password,omitempty"` // decrypted by the manager that sends the order
	Fingerprint string `cbor:"fingerprint"`
	Via         string `cbor:"via,omitempty"` // id of the only node that can connect to it; "" means any manager

	// Said is the index at which the password was last set. A node that was refused tries again
	// when it changes, even with the same password.
	Said uint64 `cbor:"said,omitempty"`
}

// RepositoryAccess is what a node needs to open a repository.
type RepositoryAccess struct {
	Namespace string `cbor:"namespace"`
	Sealed    []byte `cbor:"sealed,omitempty"`   // the password, as stored in the state
	Password  string `cbor:"password,omitempty"` // decrypted by the manager that sends the order; never written to disk
	Storages  []Peer `cbor:"storages"`           // in the order of preference
	AsOf      Time   `cbor:"as_of,omitempty"`    // the repository is read as it was then; 0 means as it is now
}

// Peer is a node to connect to.
type Peer struct {
	ID      string `cbor:"id"`
	Address string `cbor:"address"`
}
