package attributes

import "encoding/binary"

// Extended attributes with access control lists of NFS version 4.
const (
	nfs4ACL  = "system.nfs4_acl"
	nfs4DACL = "system.nfs4_dacl"    // the same after a word of flags
	nfs4ZFS  = "system.nfs4_acl_xdr" // in a format of ZFS
)

// NFS4ACLs are the extended attributes with access control lists of NFS version 4. Setting the
// mode of a file changes or discards them (RFC 8881, 6.4.1), so they have to be set after it.
var NFS4ACLs = []string{nfs4ACL, nfs4DACL, nfs4ZFS}

// Values in the entries of a list (RFC 8881, 6.2.1).
const (
	aceAllow       = 0
	aceDeny        = 1
	aceInheritOnly = 0x8
	aceHeaderSize  = 16 // type, flags, mask and the length of the name
)

// acePermissions maps the bits of an entry's mask to those of a mode: read, write and execute.
var acePermissions = map[uint32]uint32{0x1: 4, 0x2: 2, 0x20: 1}

// withoutNFS4ACL is like [ModeWithoutPOSIXACL] for a list of NFS version 4. If it can't read the list, only
// the owner keeps rights.
func withoutNFS4ACL(mode uint32, name string, list []byte) uint32 {
	private := mode &^ 0o077
	at := 4 // after the number of entries
	switch name {
	case nfs4ZFS:
		return private
	case nfs4DACL:
		at += 4
	}

	var allowed, denied uint32
	for at+aceHeaderSize <= len(list) {
		word := func(i int) uint32 { return binary.BigEndian.Uint32(list[at+4*i:]) }
		kind := word(0)
		flags := word(1)
		perm := permissionsOf(word(2))
		length := word(3)

		at += aceHeaderSize
		if length > uint32(len(list)-at) {
			return private
		}

		principal := string(list[at:][:length])
		at += int(length+3) &^ 3

		switch {
		case flags&aceInheritOnly != 0, principal == "OWNER@":
		case kind == aceDeny && principal == "GROUP@":
			denied |= perm << 3
		case kind == aceDeny:
			denied |= perm<<3 | perm
		case kind == aceAllow && principal == "GROUP@":
			allowed |= (perm << 3) &^ denied
		case kind == aceAllow && principal == "EVERYONE@":
			allowed |= (perm<<3 | perm) &^ denied
		}
	}

	return private | mode&allowed
}

func permissionsOf(mask uint32) (perm uint32) {
	for bit, p := range acePermissions {
		if mask&bit != 0 {
			perm |= p
		}
	}

	return perm
}
