package attributes

import (
	"encoding/binary"
	"maps"
	"slices"
	"strings"
)

// Extended attributes with access control lists: the one of a file, and the one that new files
// in a directory inherit.
const (
	AccessACL  = "system.posix_acl_access"
	DefaultACL = "system.posix_acl_default"
)

// Tags of the entries in an access control list, as Linux stores it in an extended attribute.
const (
	aclUser       = 0x02 // a user
	aclGroup      = 0x04 // the file's group
	aclNamedGroup = 0x08 // another group
	aclMask       = 0x10 // limits the permissions of groups and named users
)

// mapACLIDs calls visit for each user and group that an access control list names, and replaces
// their IDs with the returned ones.
func mapACLIDs(list []byte, visit func(group bool, id uint32) uint32) {
	for at := 4; at+8 <= len(list); at += 8 {
		tag := binary.LittleEndian.Uint16(list[at:])
		if tag == aclUser || tag == aclNamedGroup {
			id := visit(tag == aclNamedGroup, binary.LittleEndian.Uint32(list[at+4:]))
			binary.LittleEndian.PutUint32(list[at+4:], id)
		}
	}
}

// MapXattr returns an extended attribute with the user and group IDs of this host.
func (o *LocalOwners) MapXattr(name string, value []byte) []byte {
	isACL := name == AccessACL || name == DefaultACL
	if o == nil || !isACL {
		return value
	}

	value = slices.Clone(value)
	mapACLIDs(value, func(group bool, id uint32) uint32 {
		if group {
			return uint32(o.group(id))
		}
		return uint32(o.user(id))
	})

	return value
}

// ModeWithoutPOSIXACL returns the permissions for a file whose access control list can't be
// restored. In the mode of a file with a list, the group bits are those of the mask; they may allow
// more than the file's group had. And a list may give somebody fewer rights than all others have.
func ModeWithoutPOSIXACL(mode uint32, list []byte) uint32 {
	group, mask := uint32(0), uint32(7)
	users, named := uint32(7), []uint32(nil)
	for at := 4; at+8 <= len(list); at += 8 {
		perm := uint32(binary.LittleEndian.Uint16(list[at+2:])) & 7
		switch binary.LittleEndian.Uint16(list[at:]) {
		case aclGroup:
			group = perm
		case aclUser:
			users &= perm
			named = append(named, perm)
		case aclNamedGroup:
			named = append(named, perm)
		case aclMask:
			mask = perm
		}
	}

	others := mode & 0o007
	for _, perm := range named {
		others &= perm & mask
	}

	return mode&^0o077 | (group&mask&users)<<3 | others
}

// ModeWithoutACLs returns permissions that allow nobody more than the mode and the access control
// lists of the file do together. It is for copies that have no lists.
func (a *Attributes) ModeWithoutACLs(mode uint32) uint32 {
	if list, ok := a.Xattrs[AccessACL]; ok {
		mode &= ModeWithoutPOSIXACL(mode, list)
	}

	for _, name := range NFS4ACLs {
		if list, ok := a.Xattrs[name]; ok {
			mode &= withoutNFS4ACL(mode, name, list)
		}
	}

	if descriptor, ok := a.Xattrs[SMBACL]; ok {
		mode &= withoutSMBACL(mode, descriptor)
	}

	return mode
}

// isRawACL reports whether an extended attribute is an access control list in the format of XFS,
// which shows root each list twice. Setting it would replace the real list, with unconverted IDs.
func isRawACL(name string) bool { return strings.HasPrefix(name, "trusted.SGI_ACL_") }

// DropRawACLs removes the second copies of access control lists that older versions stored for
// files on XFS.
func (a *Attributes) DropRawACLs() {
	maps.DeleteFunc(a.Xattrs, func(name string, _ []byte) bool { return isRawACL(name) })
}
