package attributes

import (
	"encoding/binary"
	"testing"
)

// descriptor returns a security descriptor with a list of entries.
func descriptor(entries ...[]byte) []byte {
	data := binary.LittleEndian.AppendUint32(make([]byte, smbListOffsetAt), 20)
	data = append(data, 2, 0, 0, 0, byte(len(entries)), 0, 0, 0)
	for _, e := range entries {
		data = append(data, e...)
	}

	return data
}

func smbEntry(kind, flags byte, mask uint32, sid []byte) []byte {
	header := binary.LittleEndian.AppendUint32([]byte{kind, flags, byte(smbEntrySIDAt + len(sid)), 0}, mask)
	return append(header, sid...)
}

func TestModeWithoutSMBACL(t *testing.T) {
	const read, all = 0x1200a9, 0x1f01ff
	user := []byte{1, 2, 0, 0, 0, 0, 0, 22, 1, 0, 0, 0, 232, 3, 0, 0}
	ownerWrites := smbEntry(aceAllow, 0, all, user)
	everyoneReads := smbEntry(aceAllow, 0, read, everyoneSID)

	for name, c := range map[string]struct {
		descriptor []byte
		want       uint32
	}{
		"private":            {descriptor(ownerWrites, smbEntry(aceAllow, 0, 0, everyoneSID)), 0o700},
		"everyone reads":     {descriptor(ownerWrites, everyoneReads), 0o755},
		"all but one":        {descriptor(smbEntry(aceDeny, 0, all, user), everyoneReads), 0o700},
		"only for new files": {descriptor(smbEntry(aceAllow, aceInheritOnly, all, everyoneSID)), 0o700},
		"cut off":            {descriptor(everyoneReads, everyoneReads)[:55], 0o700},
		"empty":              {nil, 0o700},
	} {
		a := Attributes{Xattrs: map[string][]byte{SMBACL: c.descriptor}}
		if got := a.ModeWithoutACLs(0o777); got != c.want {
			t.Errorf("%s: got %o, want %o", name, got, c.want)
		}
	}
}
