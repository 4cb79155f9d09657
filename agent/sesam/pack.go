package sesam

import (
	"github.com/klauspost/compress/s2"

	"bcm/fsm"
	"bcm/fsm/table"
)

// minPacked is the length from which a list is worth packing.
const minPacked = 200

// pack compresses the long lists until they are needed again. A manager also has their objects in its state, and a
// plain second copy would take a third of its memory.
func (s *serverState) pack() {
	for kind, objects := range s.objects {
		if len(objects) >= minPacked && !listOf(kind).givesAccess {
			s.packed[kind] = string(s2.Encode(nil, table.MustEncode(objects))) // without spare capacity
			s.objects[kind] = nil
		}
	}
}

// objectsOf returns the objects of one kind, and unpacks them if necessary.
func (s *serverState) objectsOf(kind fsm.RemoteKind) []fsm.Observed {
	packed, ok := s.packed[kind]
	if !ok {
		return s.objects[kind]
	}

	var objects []fsm.Observed
	data, err := s2.Decode(nil, []byte(packed))
	if err != nil || table.Decode(data, &objects) != nil {
		delete(s.packed, kind)
		delete(s.objects, kind) // it counts as never read, not as empty

		return nil
	}

	s.setObjects(kind, objects)
	return objects
}

func (s *serverState) setObjects(kind fsm.RemoteKind, objects []fsm.Observed) {
	delete(s.packed, kind)
	s.objects[kind] = objects
}

func (s *serverState) hasRead(kind fsm.RemoteKind) bool {
	_, ok := s.objects[kind]
	return ok
}
