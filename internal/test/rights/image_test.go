package rights_test

import (
	"cmp"

	"bcm/internal/test/sesamgrid"
)

// image is a server at one moment, with the test's own record of it.
type image struct {
	rows     sesamgrid.Image
	subjects map[*subject]subject
}

func (s *server) takeImage() {
	one := image{s.Image(), make(map[*subject]subject)}
	for _, present := range s.all(user, group, external) {
		one.subjects[present] = *present
	}

	s.images = append(s.images, one)
}

// putBack replaces a server with an image. The first is that of its installation. Whatever the image has, the server's
// administrator has given, but no withdrawal of a user may stay undone.
func (w *world) putBack(s *server, n int) {
	w.rest()
	w.logf("on %s: the image %d is put back", s.name, n)
	check(s.PutBack(s.images[n].rows))

	for _, one := range s.subjects {
		then, existed := s.images[n].subjects[one]
		one.gone = !existed
		if existed {
			one.name, one.foreign = then.name, cmp.Or(then.foreign, one.foreign)
			one.hash, one.password = then.hash, then.password
		}
	}

	added, removed := s.observe(nil)
	w.logChange(added, removed)
	s.access, s.oldFacts = nil, nil
	s.ungiven = nil
	for _, f := range s.facts {
		w.give(s, f)
	}

	w.pass(3 * sesamgrid.ReadInterval)
	w.rest()

	for u := range w.state.Now().Users.All() {
		if w.isManaged(s) && !u.Enabled && w.ended[u.ID] {
			w.expectNoLogin(s, u)
		}
	}
}

func (w *world) changeImage() {
	s := pick(w, w.servers...)
	switch {
	case w.state.Now().Version() < 16:
	case w.oneIn(2):
		w.rest() // bcm can't know an account that it has never read
		w.logf("on %s: the image %d is taken", s.name, len(s.images))
		s.takeImage()
	default:
		w.putBack(s, w.IntN(len(s.images)))
	}
}
