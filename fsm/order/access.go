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

	// Refilling says that the storage is getting the repository back from a copy. If a backup finds no
	// repository there, it must not create one, whose keys would not open the older backups.
	Refilling bool `cbor:"refilling,omitempty"`

	Key        []byte `cbor:"key,omitempty"`         // the key file that the cluster remembers
	KeyFault   string `cbor:"key_fault,omitempty"`   // what was last reported about the key on the first storage
	KeepsKeys  bool   `cbor:"keeps_keys,omitempty"`  // the cluster accepts reports about keys
	HasBackups bool   `cbor:"has_backups,omitempty"` // the cluster knows backups in the repository

	Volumes []VolumeAccess `cbor:"volumes,omitempty"` // the further volumes, the oldest first
}

// VolumeAccess says where a node finds a further volume of a repository.
type VolumeAccess struct {
	Namespace  string `cbor:"namespace"`
	Storage    Peer   `cbor:"storage"`              // zero if no storage has what the run needs
	Incomplete bool   `cbor:"incomplete,omitempty"` // the storage may lack data that is not lost

	// Epoch and Index are the fence of the volume's last change. A volume may be newer than the order,
	// and its storage must not refuse the node before it has heard of the volume.
	Epoch uint64 `cbor:"epoch,omitempty"`
	Index uint64 `cbor:"index"`
}

// Peer is a node to connect to.
type Peer struct {
	ID      string `cbor:"id"`
	Address string `cbor:"address"`
}
