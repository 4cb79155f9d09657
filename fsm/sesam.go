package fsm

import (
	"strings"

	"bcm/fsm/audit"
	"bcm/fsm/sesamstate"
)

// RemoteObject finds one object of a server by its name.
func (t *Tables) RemoteObject(server string, kind RemoteKind, name string) (*sesamstate.RemoteObject, bool) {
	return t.RemoteObjects.Get(sesamstate.RemoteObjectID(server, kind, name))
}

// ObjectOfServerACL finds the object of an access list by the name of the list on servers.
func (t *Tables) ObjectOfServerACL(name string) (audit.Object, error) {
	noun, object, _ := strings.Cut(name, "/")
	return t.NamedObject(noun, object)
}
