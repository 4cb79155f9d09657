package attributes

import (
	"bytes"
	"encoding/binary"
	"os/user"
	"strconv"
	"testing"
)

// Access control lists get the users and groups with the same names on this node, whatever their
// IDs were.
func TestListsWithOwnersByName(t *testing.T) {
	daemon, err := user.Lookup("daemon")
	if err != nil {
		t.Skip("SKIPPED: there is no user daemon: ", err)
	}
	here, err := strconv.Atoi(daemon.Uid)
	if err != nil {
		t.Fatal(err)
	}

	group, err := strconv.Atoi(daemon.Gid)
	if err != nil {
		t.Fatal(err)
	}

	names := NewLocalOwners(Root{
		Users:  map[uint32]string{4000: "daemon", 4001: "nobody has this name"},
		Groups: map[uint32]string{4002: "daemon"},
	})

	entry := func(tag uint16, id int) []byte {
		return binary.LittleEndian.AppendUint32(
			binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint16(nil, tag), 6),
			uint32(id),
		)
	}

	list := func(u, g int) []byte {
		return bytes.Join(
			[][]byte{
				{2, 0, 0, 0}, entry(1, -1), entry(aclUser, u), entry(aclGroup, -1),
				entry(aclNamedGroup, g), entry(aclMask, -1),
			},
			nil,
		)
	}
	if got := names.MapXattr(AccessACL, list(4000, 4002)); !bytes.Equal(got, list(here, group)) {
		t.Errorf("the access list became %x", got)
	}
	if got := names.MapXattr("user.note", []byte("note")); string(got) != "note" {
		t.Errorf("another attribute became %q", got)
	}
}
