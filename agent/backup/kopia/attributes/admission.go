package attributes

import "encoding/binary"

// listAndPass are the permissions with which a user reads what is in a directory.
const listAndPass = 0o5

// principal is the subject of an entry in an access control list.
type principal struct {
	tag uint16
	id  uint32 // only of named users and groups
}

// Admission says who, besides its owner, may read what is in a directory.
type Admission struct {
	entries map[principal]uint32
	others  uint32
}

// AdmissionOf returns the admission by a mode and a POSIX access control list, which may be nil.
func AdmissionOf(mode uint32, list []byte) Admission {
	mask := mode >> 3 & listAndPass // without a list, these are the bits of the group
	a := Admission{entries: map[principal]uint32{{tag: aclGroup}: mask}, others: mode & listAndPass}

	for at := 4; at+8 <= len(list); at += 8 {
		perm := uint32(binary.LittleEndian.Uint16(list[at+2:])) & mask
		switch tag := binary.LittleEndian.Uint16(list[at:]); tag {
		case aclGroup:
			a.entries[principal{tag: tag}] = perm
		case aclUser, aclNamedGroup:
			a.entries[principal{tag, binary.LittleEndian.Uint32(list[at+4:])}] = perm
		}
	}

	return a
}

// MayExceed reports whether a may admit somebody whom another admission keeps out. Nobody knows the members of groups
// here. So a principal without an entry has at most the best, and at least the worst, of all groups and others.
func (a Admission) MayExceed(other Admission) bool {
	best, _ := a.bounds()
	_, worst := other.bounds()

	gains := a.others &^ other.others
	for who, perm := range a.entries {
		if had, ok := other.entries[who]; ok {
			gains |= perm &^ had
		} else {
			gains |= perm &^ worst
		}
	}
	for who, had := range other.entries {
		if _, ok := a.entries[who]; !ok {
			gains |= best &^ had
		}
	}

	return gains != 0
}

func (a Admission) bounds() (best, worst uint32) {
	best, worst = a.others, a.others
	for who, perm := range a.entries {
		if who.tag != aclUser {
			best |= perm
			worst &= perm
		}
	}

	return best, worst
}
