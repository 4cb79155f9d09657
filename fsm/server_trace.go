package fsm

import (
	"bytes"
	"slices"

	"bcm/fsm/table"
)

// Trace is what the cluster remembers of an object that its server no longer lists. An older image may bring that
// object back, but a new one may also get its name and its id.
type Trace struct {
	Identity
	Changed table.Time `cbor:"changed,omitempty"`
	Digest  []byte     `cbor:"digest,omitempty"`

	// Of a paired object; see [Pairing]:
	Made        bool     `cbor:"made,omitempty"`
	OwnPassword bool     `cbor:"own_password,omitempty"`
	Kept        []string `cbor:"kept,omitempty"`
}

// TraceOf returns the trace of an object.
func TraceOf(m *RemoteObject) Trace {
	return Trace{Identity: m.Identity(), Changed: m.Changed, Digest: table.Digest(m.Doc)[:8]}
}

// Matches reports whether a listed object is the one that has left the trace. A later one has a later time of change.
func (t Trace) Matches(m *RemoteObject) bool {
	switch {
	case t.Identity != m.Identity():
		return false
	case t.Made:
		return true
	case t.Changed != 0 && m.Changed != 0:
		return m.Changed <= t.Changed
	}

	return bytes.Equal(t.Digest, TraceOf(m).Digest)
}

// maxTraces bounds the former objects of a pairing.
const maxTraces = 8

// Remember adds a trace, in place of an earlier one of the same object.
func (l *Pairing) Remember(trace Trace) {
	others := slices.DeleteFunc(slices.Clone(l.Former), func(old Trace) bool { return old.Identity == trace.Identity })
	l.Former = append(others[max(0, len(others)+1-maxTraces):], trace)
}

// Recognise returns the trace that an object has left.
func (l *Pairing) Recognise(m *RemoteObject) (Trace, bool) {
	for _, trace := range l.Former {
		if trace.Matches(m) {
			return trace, true
		}
	}

	return Trace{}, false
}
