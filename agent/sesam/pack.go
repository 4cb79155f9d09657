package sesam

import (
	"github.com/klauspost/compress/s2"

	"bcm/fsm"
	"bcm/fsm/table"
)

// minPacked is the length from which a list is worth packing.
const minPacked = 200

// packedList is a list in its packed form. That of the tasks includes the maps that have an entry for each task.
type packedList struct {
	Objects    []fsm.Observed
	Groups     map[string][]string
	NamedGroup map[string]string
	Summaries  map[string]*fsm.RunSummary
}

// exchange swaps the contents of p with those of the state.
func (s *serverState) exchange(kind fsm.RemoteKind, p *packedList) {
	p.Objects, s.objects[kind] = s.objects[kind], p.Objects
	if kind == fsm.ServerTask {
		p.Groups, s.events.groups = s.events.groups, p.Groups
		p.NamedGroup, s.events.namedGroup = s.events.namedGroup, p.NamedGroup
		p.Summaries, s.summaries = s.summaries, p.Summaries
	}
}

// pack compresses the long lists until they are needed again. A manager also has their objects in its state, and a
// plain second copy would take a third of its memory.
func (s *serverState) pack() {
	for kind, objects := range s.objects {
		if len(objects) >= minPacked && !listOf(kind).givesAccess {
			var p packedList
			s.exchange(kind, &p)
			//lint:ignore SA1019 it is only deprecated for a newer format, which would be a further dependency
			s.packed[kind] = string(s2.Encode(nil, table.MustEncode(&p))) // without spare capacity
		}
	}
}

func (s *serverState) unpack(kind fsm.RemoteKind) {
	packed, ok := s.packed[kind]
	if !ok {
		return
	}

	var p packedList
	delete(s.packed, kind)
	data, err := s2.Decode(nil, []byte(packed))
	if err == nil && table.Decode(data, &p) == nil {
		s.exchange(kind, &p)
	} else {
		delete(s.objects, kind) // it counts as never read, not as empty
	}
}

func (s *serverState) objectsOf(kind fsm.RemoteKind) []fsm.Observed {
	s.unpack(kind)
	return s.objects[kind]
}

func (s *serverState) setObjects(kind fsm.RemoteKind, objects []fsm.Observed) {
	delete(s.packed, kind)
	s.objects[kind] = objects
}

func (s *serverState) hasRead(kind fsm.RemoteKind) bool {
	_, ok := s.objects[kind]
	return ok
}
