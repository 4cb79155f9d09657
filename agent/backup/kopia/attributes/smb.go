package attributes

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// The SMB client shows the same owner and mode for all files. The real ones are in the security
// descriptor, which it offers as extended attributes that it doesn't list.
const (
	// SMBACL has the owner, the group and the access control list. Setting it only sets the list.
	SMBACL = "system.cifs_acl"
	// SMBOwnerAndACL has the same value. Setting it sets all three.
	SMBOwnerAndACL = "system.cifs_ntsd"
)

// AddSMBACL adds the security descriptor of an open file on an SMB share.
func (a *Attributes) AddSMBACL(fd int) error { return a.addSMBACL(xattrsByFD(fd)) }

// AddSMBACLOfPath is like [Attributes.AddSMBACL] for a file that isn't open.
func (a *Attributes) AddSMBACLOfPath(path string) error { return a.addSMBACL(xattrsByPath(path)) }

func (a *Attributes) addSMBACL(x xattrs) error {
	descriptor, err := readGrowing(func(to []byte) (int, error) { return x.get(SMBACL, to) })
	if errors.Is(err, unix.ENOTSUP) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("owner and access list: %w", err)
	}

	all := map[string][]byte{SMBACL: descriptor} // a new map, because an earlier snapshot may share the old one
	for name, value := range a.Xattrs {
		if name != SMBACL {
			all[name] = value
		}
	}

	a.Xattrs = all
	return nil
}

// Places in a security descriptor (MS-DTYP, 2.4.6). Its entries have the values of NFS version 4.
const (
	smbListOffsetAt   = 16
	smbListHeaderSize = 8
	smbEntrySIDAt     = 8
	smbGenericRights  = 0xf0000000
)

// everyoneSID is S-1-1-0.
var everyoneSID = []byte{1, 1, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0}

// withoutSMBACL is like [ModeWithoutPOSIXACL] for a security descriptor. The group in the mode is that
// of the mount, so it gets the same as all others: what everyone is allowed and nobody is denied.
func withoutSMBACL(mode uint32, descriptor []byte) uint32 {
	private := mode &^ 0o077
	if len(descriptor) < smbListOffsetAt+4 {
		return private
	}

	at := int(binary.LittleEndian.Uint32(descriptor[smbListOffsetAt:]))
	if at == 0 || at+smbListHeaderSize > len(descriptor) {
		return private
	}

	var allowed, denied uint32
	rest := descriptor[at+smbListHeaderSize:]
	for range binary.LittleEndian.Uint16(descriptor[at+4:]) {
		if len(rest) < smbEntrySIDAt {
			return private
		}

		kind, flags := rest[0], rest[1]
		size := int(binary.LittleEndian.Uint16(rest[2:]))
		if size < smbEntrySIDAt || size > len(rest) {
			return private
		}

		mask := binary.LittleEndian.Uint32(rest[4:])
		switch {
		case flags&aceInheritOnly != 0:
		case kind == aceDeny && mask&smbGenericRights == 0:
			denied |= permissionsOf(mask)
		case kind != aceAllow:
			return private
		case bytes.HasPrefix(rest[smbEntrySIDAt:size], everyoneSID):
			allowed |= permissionsOf(mask)
		}

		rest = rest[size:]
	}

	allowed &^= denied
	return private | mode&(allowed<<3|allowed)
}
