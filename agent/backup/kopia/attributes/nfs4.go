package attributes

import (
	"encoding/binary"
	"slices"
)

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
	aceInherited   = 0x3 // by new files or folders
	aceInheritOnly = 0x8
	aceHeaderSize  = 16 // type, flags, mask and the length of the name
)

// acePermissions maps the bits of an entry's mask to those of a mode: read, write and execute.
var acePermissions = map[uint32]uint32{0x1: 4, 0x2: 2, 0x20: 1}

// nfs4Entry is an entry of a list.
type nfs4Entry struct {
	kind, flags, mask uint32
	principal         string
}

// parseNFS4ACL returns the entries of a list. ok is false if it can't be read.
func parseNFS4ACL(name string, list []byte) (entries []nfs4Entry, ok bool) {
	at := 4 // after the number of entries
	switch name {
	case nfs4ZFS:
		return nil, false
	case nfs4DACL:
		at += 4
	}

	for at+aceHeaderSize <= len(list) {
		word := func(i int) uint32 { return binary.BigEndian.Uint32(list[at+4*i:]) }
		e, length := nfs4Entry{kind: word(0), flags: word(1), mask: word(2)}, word(3)

		at += aceHeaderSize
		if length > uint32(len(list)-at) {
			return nil, false
		}

		e.principal = string(list[at:][:length])
		at += int(length+3) &^ 3
		entries = append(entries, e)
	}

	return entries, true
}

// OnlyRepeatsMode reports whether a list of NFS version 4 says no more than a mode can. Servers make
// up such a list for each file that has none.
func OnlyRepeatsMode(name string, list []byte) bool {
	entries, ok := parseNFS4ACL(name, list)

	return ok && !slices.ContainsFunc(entries, func(e nfs4Entry) bool {
		isInMode := e.principal == "OWNER@" || e.principal == "GROUP@" || e.principal == "EVERYONE@"
		return !isInMode || e.kind > aceDeny || e.flags&aceInherited != 0
	})
}

// withoutNFS4ACL is like [ModeWithoutPOSIXACL] for a list of NFS version 4. If it can't read the list, only
// the owner keeps rights.
func withoutNFS4ACL(mode uint32, name string, list []byte) uint32 {
	entries, _ := parseNFS4ACL(name, list)

	var allowed, denied uint32
	for _, e := range entries {
		switch perm := permissionsOf(e.mask); {
		case e.flags&aceInheritOnly != 0, e.principal == "OWNER@":
		case e.kind == aceDeny && e.principal == "GROUP@":
			denied |= perm << 3
		case e.kind == aceDeny:
			denied |= perm<<3 | perm
		case e.kind == aceAllow && e.principal == "GROUP@":
			allowed |= (perm << 3) &^ denied
		case e.kind == aceAllow && e.principal == "EVERYONE@":
			allowed |= (perm<<3 | perm) &^ denied
		}
	}

	return mode&^0o077 | mode&allowed
}

func permissionsOf(mask uint32) (perm uint32) {
	for bit, p := range acePermissions {
		if mask&bit != 0 {
			perm |= p
		}
	}

	return perm
}
