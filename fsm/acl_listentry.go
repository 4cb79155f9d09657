package fsm

import "strings"

// ListEntry is an entry of a server's access list, as in [Facts.Rights]. A plain grant is only its subject, such as
// "GROUP/Tape" or "USER/#7" for an unknown id. Other entries end like " allow=r--- deny=".
type ListEntry string

// UnreadableList is the only entry of a list that is not understood.
const UnreadableList = "unreadable"

// Subject returns how access lists name a user or group of a server.
func Subject(kind RemoteKind, name string) string { return strings.ToUpper(string(kind)) + "/" + name }

// Subject returns the user or group of the entry, with its type.
func (e ListEntry) Subject() string {
	subject, _, _ := strings.Cut(string(e), " allow=")
	return subject
}

// Target returns the kind and the name of the entry's subject.
func (e ListEntry) Target() (RemoteKind, string) {
	kind, name, _ := strings.Cut(e.Subject(), "/")
	return RemoteKind(strings.ToLower(kind)), name
}

// IsPlain reports whether the entry grants everything. The cluster writes no others.
func (e ListEntry) IsPlain() bool { return e.Subject() == string(e) }

// Denies reports whether the entry denies anything. The meaning of the letters is unknown, so each one counts.
func (e ListEntry) Denies() bool {
	_, letters, _ := strings.Cut(string(e), " deny=")
	return strings.Trim(letters, "-") != ""
}

// Permissions returns the letters that the entry allows and denies.
func (e ListEntry) Permissions() (allow, deny string) {
	_, letters, ok := strings.Cut(string(e), " allow=")
	if !ok {
		return FullPermission, ""
	}

	allow, deny, _ = strings.Cut(letters, " deny=")
	return allow, deny
}

// Grants reports whether the entry allows anything.
func (e ListEntry) Grants() bool {
	allow, _ := e.Permissions()
	return strings.Trim(allow, "-") != ""
}

// FullPermission allows everything. The meaning of the other letters isn't known.
const FullPermission = "f---"
