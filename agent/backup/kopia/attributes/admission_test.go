package attributes

import (
	"encoding/binary"
	"testing"
)

// listWith returns an access control list with entries for the directory's group and for one named user or group.
func listWith(group, tag, perm uint16) []byte {
	list := binary.LittleEndian.AppendUint32(nil, 2)
	for _, entry := range [][2]uint16{{aclGroup, group}, {tag, perm}} {
		list = binary.LittleEndian.AppendUint16(list, entry[0])
		list = binary.LittleEndian.AppendUint16(list, entry[1])
		list = binary.LittleEndian.AppendUint32(list, 2001)
	}

	return list
}

func TestAdmissionMayExceed(t *testing.T) {
	forGroup, withGuest := AdmissionOf(0o750, nil), AdmissionOf(0o750, listWith(5, aclUser, 5))
	open, withBan := AdmissionOf(0o755, nil), AdmissionOf(0o755, listWith(5, aclNamedGroup, 0))

	for name, c := range map[string]struct {
		from, to Admission
		want     bool
	}{
		"nothing changes":         {withGuest, withGuest, false},
		"a guest is removed":      {withGuest, forGroup, false},
		"a guest is added":        {forGroup, withGuest, true},
		"a guest of an open one":  {open, withGuest, false},
		"the mask closes it":      {forGroup, AdmissionOf(0o700, listWith(5, aclUser, 5)), false},
		"a ban is added":          {open, withBan, false},
		"a ban is lifted":         {withBan, open, true},
		"the mask was not a gift": {AdmissionOf(0o750, listWith(0, aclUser, 5)), forGroup, true},
		"others get in":           {forGroup, open, true},
	} {
		if got := c.to.MayExceed(c.from); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
