package target

import (
	"bytes"
	"encoding/binary"
	"io"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
)

// If a target doesn't support an attribute, other users never get more rights to the restored
// file than to the original.
func TestUnsupportedAttributes(t *testing.T) {
	for name, c := range map[string]struct {
		mode      os.FileMode
		list      []byte
		refuse    string
		want      uint32
		complaint string
	}{
		"nothing refused":  {mode: 0o640, want: 0o640},
		"access list kept": {mode: 0o660, list: accessList(0, 6), want: 0o660},
		"access list refused": {
			mode:      0o660,
			list:      accessList(0, 6),
			refuse:    "set",
			want:      0o600,
			complaint: "access lists",
		},
		"group of the list": {
			mode:      0o660,
			list:      accessList(4, 6),
			refuse:    "set",
			want:      0o640,
			complaint: "access lists",
		},
		"user with fewer rights": {
			mode:      0o677,
			list:      accessList(7, 7),
			refuse:    "set",
			want:      0o666,
			complaint: "access lists",
		},
		"owner refused": {
			mode:      0o664,
			refuse:    "chown",
			want:      0o644,
			complaint: "owners",
		},
		"owner of a program": {
			mode:      os.ModeSetuid | os.ModeSetgid | 0o755,
			refuse:    "chown",
			want:      0o755,
			complaint: "owners",
		},
		"owner and list refused": {
			mode:      0o660,
			list:      accessList(6, 6),
			refuse:    "chown",
			want:      0o600,
			complaint: "owners",
		},
		"permissions not changed": {
			mode:      0o600,
			refuse:    "chmod",
			want:      0o600,
			complaint: "permissions",
		},
	} {
		f := &File{
			Path:       "f",
			Mode:       c.mode,
			User:       5,
			Group:      5,
			Attributes: &attributes.Attributes{},
		}
		if c.list != nil {
			f.Attributes.Xattrs = map[string][]byte{attributes.AccessACL: c.list}
		}

		got := uint32(0o600)
		try := func(what string) error {
			if c.refuse == what {
				return unix.EPERM
			}
			return nil
		}

		out := &Target{canChown: true, omissions: &Omissions{}}
		err := out.setAttributes(f, attributeCalls{
			chown: func(int, int) error { return try("chown") },
			chmod: func(mode uint32) error {
				if err := try("chmod"); err != nil {
					return err
				}
				got = mode
				return nil
			},
			setXattr: func(string, []byte) error {
				if err := try("set"); err != nil {
					return err
				}
				got = got&^0o070 | attributes.SystemMode(f.Mode)&0o070
				return nil
			},
		}, false)

		told := out.omissions.String()
		if err != nil || got != c.want || !strings.Contains(told, c.complaint) || c.complaint == "" && told != "" {
			t.Errorf("%s: mode %o, want %o; %q, %v", name, got, c.want, told, err)
		}
	}
}

// Without root, a lost group is reported like a lost user.
func TestGroupNeedsRoot(t *testing.T) {
	uid, gid := uint32(os.Geteuid()), uint32(os.Getegid())
	for name, c := range map[string]struct {
		uid, gid uint32
		lost     bool
	}{"both kept": {uid, gid, false}, "group lost": {uid, gid + 1, true}, "user lost": {uid + 1, gid, true}} {
		out := &Target{omissions: &Omissions{}}
		_, _, err := out.setOwner(&File{Path: "f", User: c.uid, Group: c.gid}, func(int, int) error { return nil })
		told := out.omissions.String()
		if err != nil || strings.Contains(told, "owners") != c.lost {
			t.Errorf("%s: %q, %v", name, told, err)
		}
	}
}

// Files get the owners with the same names on this node, whatever their IDs were.
func TestOwnersByName(t *testing.T) {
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

	names := attributes.NewLocalOwners(attributes.Root{
		Users:  map[uint32]string{4000: "daemon", 4001: "nobody has this name"},
		Groups: map[uint32]string{4002: "daemon"},
	})
	for _, c := range []struct {
		names    *attributes.LocalOwners
		uid, gid uint32
		want     [2]int
	}{
		{names, 4000, 4002, [2]int{here, group}},
		{names, 4001, 4003, [2]int{4001, 4003}},
		{nil, 4000, 4002, [2]int{4000, 4002}},
	} {
		var got [2]int
		out := &Target{canChown: true, omissions: &Omissions{}, owners: c.names}
		_, _, err := out.setOwner(&File{Path: "f", User: c.uid, Group: c.gid}, func(uid, gid int) error {
			got = [2]int{uid, gid}
			return nil
		})
		if err != nil || got != c.want {
			t.Errorf("%d:%d became %v, not %v; %v", c.uid, c.gid, got, c.want, err)
		}
	}
}

// An access control list is the same if it has the IDs that its users have on this node.
func TestMappedListIsSame(t *testing.T) {
	list := func(id uint32) []byte {
		return bytes.Replace(accessList(6, 6), binary.LittleEndian.AppendUint32(nil, 1000),
			binary.LittleEndian.AppendUint32(nil, id), 1)
	}

	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "f"), []byte("content"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := unix.Setxattr(filepath.Join(dir, "f"), attributes.AccessACL, list(0), 0); err != nil {
		t.Skip("SKIPPED: no access control lists here: ", err)
	}

	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()

	f := &File{
		HasContent: func(io.ReadSeeker) bool { return true },
		Attributes: &attributes.Attributes{Xattrs: map[string][]byte{attributes.AccessACL: list(4000)}},
	}
	for name, want := range map[string]bool{"root": true, "nobody has this name": false} {
		names := attributes.NewLocalOwners(attributes.Root{Users: map[uint32]string{4000: name}})
		out := &Target{root: root, owners: names, overwrite: fsm.Always}
		if got := out.sameContent(f, "f"); got != want {
			t.Errorf("user 4000 is %s here: %v", name, got)
		}
	}
}

// accessList returns an access control list that names user 1000. group and mask are the
// permissions of the file's group and of the mask.
func accessList(group, mask uint16) []byte {
	list := binary.LittleEndian.AppendUint32(nil, 2)
	for _, e := range []struct {
		tag, perm uint16
		id        uint32
	}{{1, 6, ^uint32(0)}, {2, 6, 1000}, {4, group, ^uint32(0)}, {0x10, mask, ^uint32(0)}, {0x20, 0, ^uint32(0)}} {
		list = binary.LittleEndian.AppendUint16(list, e.tag)
		list = binary.LittleEndian.AppendUint16(list, e.perm)
		list = binary.LittleEndian.AppendUint32(list, e.id)
	}

	return list
}

// A list of NFS version 4 survives servers that discard it on chmod, or refuse chmod. Without the
// list, a user whom it denies reading can't read the file either.
func TestNFS4List(t *testing.T) {
	list := []byte{0, 0, 0, 2}
	for i, who := range []string{"bob@realm", "EVERYONE@"} {
		list = append(list, 0, 0, 0, byte(1-i), 0, 0, 0, 0, 0, 0, 0, byte(1+0x20*i), 0, 0, 0, 9)
		list = append(list, who+"\x00\x00\x00"...)
	}

	f := &File{Mode: 0o755, Attributes: &attributes.Attributes{Xattrs: map[string][]byte{"system.nfs4_acl": list}}}

	for server, want := range map[string]string{"discard": "list", "restricted": "list", "no lists": "711"} {
		got := ""
		out := &Target{canChown: true, omissions: &Omissions{}}
		err := out.setAttributes(f, attributeCalls{
			chown: func(int, int) error { return nil },
			chmod: func(mode uint32) error {
				if server == "restricted" {
					return unix.EPERM
				}
				got = strconv.FormatUint(uint64(mode), 8)
				return nil
			},
			setXattr: func(string, []byte) error {
				if server == "no lists" {
					return unix.ENOTSUP
				}
				got = "list"
				return nil
			},
		}, false)

		told := out.omissions.String()
		if err != nil || got != want || (told == "") != (want == "list") {
			t.Errorf("%s: got %s, %q, %v; want %s", server, got, told, err, want)
		}
	}
}
