package target

import (
	"errors"
	"maps"
	"os"

	"golang.org/x/sys/unix"

	"bcm/fsm"
)

// capabilities is the extended attribute that gives a program some privileges of root.
const capabilities = "security.capability"

// droppedPrivileges is the kind of omission for what dropPrivileges removes.
const droppedPrivileges = "set-user-ID and set-group-ID bits and capabilities, which need the right " +
	string(fsm.DataWrite)

// ErrNoDevices is returned for a device that the user of a restore may not create.
var ErrNoDevices = errors.New("devices, which need the right " + string(fsm.DataWrite))

// dropPrivileges removes from a file what would give its users the privileges of others, unless the restore may
// create such files. Directories keep their set-group-ID bit, which only passes their group on.
func (t *Target) dropPrivileges(f *File) {
	const setID = os.ModeSetuid | os.ModeSetgid

	_, hasCapabilities := f.Attributes.Xattrs[capabilities]
	isPrivileged := f.Mode&setID != 0 || hasCapabilities
	if !isPrivileged || !t.confinement.DropsPrivileges(t.origin) {
		return
	}

	a := *f.Attributes
	a.Xattrs = maps.Clone(a.Xattrs)
	delete(a.Xattrs, capabilities)

	f.Attributes = &a
	f.Mode &^= setID
	f.lostPrivileges = true
}

// mayCreate reports whether the restore may create a pipe, socket or device.
func (t *Target) mayCreate(f *File) bool {
	kind := f.Attributes.SpecialType
	return kind == unix.S_IFIFO || kind == unix.S_IFSOCK || !t.confinement.DropsPrivileges(t.origin)
}
