package fsm

// FileSystemID identifies a file system, wherever it is mounted. The zero value is unknown.
type FileSystemID struct {
	Type uint32 `cbor:"type,omitempty" json:"type,omitempty"` // the kernel's number
	// Name is its UUID, or the exported path of a share. It is empty if the type has neither.
	Name string `cbor:"name,omitempty" json:"name,omitempty"`
	// Boot is the boot ID of the machine if the file system is in memory, because each start gives it a new name.
	Boot string `cbor:"boot,omitempty" json:"boot,omitempty"`
}

// IsOtherThan reports whether two file systems are known to differ.
func (id FileSystemID) IsOtherThan(other FileSystemID) bool {
	if id.Type == 0 || other.Type == 0 {
		return false
	}

	namesCount := id.Name != "" && other.Name != "" && id.Boot == other.Boot
	hasOtherName := namesCount && id.Name != other.Name

	return id.Type != other.Type || hasOtherName
}
