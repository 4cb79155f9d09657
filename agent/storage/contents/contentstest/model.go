package contentstest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/contents"
	"bcm/fsm"
)

// Store is a copy: a sorted listing with lost blobs.
type Store []blob.Info

func (s *Store) find(name string) (int, bool) {
	return slices.BinarySearchFunc(*s, name, func(b blob.Info, name string) int {
		return strings.Compare(b.Name, name)
	})
}

// Has reports whether all these blobs can be read.
func (s *Store) Has(names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		i, ok := s.find(name)
		return !ok || (*s)[i].Lost
	})
}

// Names returns the names of the lost blobs, or of the others.
func (s *Store) Names(lost bool) (names []string) {
	for _, b := range *s {
		if b.Lost == lost {
			names = append(names, b.Name)
		}
	}

	return names
}

// Put stores a blob, or makes it lost.
func (s *Store) Put(name string, lost bool) {
	i, ok := s.find(name)
	if !ok {
		*s = slices.Insert(*s, i, blob.Info{Name: name, Size: 1, Created: time.Unix(1, 0)})
	}

	(*s)[i].Lost = lost
}

// Remove removes blobs without a trace.
func (s *Store) Remove(names ...string) {
	*s = slices.DeleteFunc(*s, func(b blob.Info) bool { return slices.Contains(names, b.Name) })
}

// Model knows what the blobs of all stores contain.
type Model struct {
	Needs map[string][]string // the blobs of each backup, by the name of its index

	rand  *rand.Rand
	lists map[string][]string
}

// New returns a model without backups.
func New(r *rand.Rand) *Model {
	return &Model{Needs: map[string][]string{}, rand: r, lists: map[string][]string{}}
}

func (m *Model) newName(prefix string) string {
	return prefix + strconv.FormatUint(m.rand.Uint64(), 36)
}

// Backups returns the backups whose index a store has.
func (m *Model) Backups(s *Store) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m.Needs)), func(index string) bool { return !s.Has(index) })
}

// Abandon stores the pack of a backup that is interrupted.
func (m *Model) Abandon(s *Store) { s.Put(m.newName("p"), false) }

// BackUp stores a backup, which may share a pack with another one, and returns it.
func (m *Model) BackUp(s *Store) string {
	needs := []string{m.newName("xn0_"), m.newName("p")}
	if others := m.Backups(s); len(others) > 0 {
		if shared := m.Needs[others[m.rand.IntN(len(others))]][1]; s.Has(shared) {
			needs = append(needs, shared)
		}
	}

	s.Put(needs[0], false)
	s.Put(needs[1], false)
	m.Needs[needs[0]] = needs

	return needs[0]
}

// Delete deletes blobs after it has stored their list.
func (m *Model) Delete(s *Store, names ...string) {
	if len(names) > 0 {
		list := m.newName(blob.DeletionListPrefix)
		m.lists[list] = names
		s.Put(list, false)
		s.Remove(names...)
	}
}

// Prune deletes the packs that no backup in a store needs.
func (m *Model) Prune(s *Store) {
	var unused []string
	backups := m.Backups(s)
	for _, b := range *s {
		if contents.IsPack(b) && !m.isNeeded(b.Name, backups) {
			unused = append(unused, b.Name)
		}
	}

	m.Delete(s, unused...)
}

func (m *Model) isNeeded(name string, backups []string) bool {
	return slices.ContainsFunc(backups, func(backup string) bool { return slices.Contains(m.Needs[backup], name) })
}

// Verify returns the backups that lack data, among the expected ones and those in the store.
func (m *Model) Verify(s *Store, expected []string) []string {
	return slices.DeleteFunc(append(m.Backups(s), expected...), func(b string) bool { return s.Has(m.Needs[b]...) })
}

// Copy carries out an order, and returns the number of fetched blobs. It fails if it deletes what one of the
// expected backups needs.
func (m *Model) Copy(o *fsm.Order, to, from *Store, expected []string) (r fsm.CopyReport, fetched int64, err error) {
	plan := contents.Decide(o, *to, *from, func([]blob.Info) map[string]bool {
		listed := make(map[string]bool)
		for list, names := range m.lists {
			for _, name := range names {
				listed[name] = listed[name] || to.Has(list) || from.Has(list)
			}
		}

		return listed
	})

	for _, b := range plan.Fetch {
		if !b.Lost {
			fetched++
		}
		if !b.Lost || o.TakeLosses && contents.IsNeeded(b) {
			to.Put(b.Name, b.Lost)
		}
	}

	r, err = plan.Report, plan.Err
	for _, b := range plan.Delete {
		if !b.Lost && m.isNeeded(b.Name, expected) {
			err = fmt.Errorf("the needed blob %s is deleted", b.Name)
		}

		to.Remove(b.Name)
	}

	r.Result, r.Lost = blob.Digest(*to), int64(len(to.Names(true)))
	return r, fetched, err
}
