package sesam

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// nameIndex has what the steps need to know of a server's objects, by name.
type nameIndex struct {
	ids           map[fsm.RemoteKind]map[string]string
	aclKeys       map[fsm.RemoteKind]map[string]string // ids by which access lists refer to objects
	facts         map[fsm.RemoteKind]map[string]*fsm.Facts
	subjects      map[string]namesByID // by type, as they were before the order
	roles         groupRoles
	created       map[string]bool   // the subjects that the order has created
	renamed       map[string]string // the new names of the groups that it has renamed
	usesDaoSuffix bool              // origins of access lists end in "Dao"

	denialTried atomic.Bool
	denialKnown chan struct{} // closed when denialErr is set
	denialErr   error
}

// readNameIndex reads the ids that the steps need. They differ between servers and may have changed
// since the order was created.
func readNameIndex(ctx context.Context, c *rest.Client, steps []fsm.Step) (*nameIndex, error) {
	n := &nameIndex{
		ids:     make(map[fsm.RemoteKind]map[string]string),
		aclKeys: make(map[fsm.RemoteKind]map[string]string),
		facts:   make(map[fsm.RemoteKind]map[string]*fsm.Facts),
		created: make(map[string]bool),
		renamed: make(map[string]string),

		denialKnown: make(chan struct{}),
	}

	kinds := []fsm.RemoteKind{fsm.ServerGroup, fsm.ServerUser}
	for _, k := range []fsm.RemoteKind{fsm.ServerExternal, fsm.ServerCredential, fsm.ServerACL} {
		if !slices.ContainsFunc(steps, func(s fsm.Step) bool { return s.Kind == k }) {
			continue
		}

		if k == fsm.ServerACL {
			for _, g := range aclKinds {
				kinds = append(kinds, g.kind)
			}
		}

		kinds = append(kinds, k)
	}

	s := newServerState()
	for _, k := range kinds {
		err := s.read(ctx, c, listOf(k))
		isWritten := slices.ContainsFunc(steps, func(s fsm.Step) bool { return s.Kind == k })
		if err != nil && (isWritten || !isLack(err)) {
			return nil, fmt.Errorf("%ss: %w", k, err)
		}

		n.ids[k] = make(map[string]string)
		n.aclKeys[k] = make(map[string]string)
		n.facts[k] = make(map[string]*fsm.Facts)

		for i := range s.objects[k] {
			o := &s.objects[k][i]
			n.ids[k][o.Name], n.aclKeys[k][o.Name] = o.Remote, aclKeyOf(o)
			n.facts[k][o.Name] = &o.Facts
		}
	}

	for _, o := range s.objects[fsm.ServerACL] {
		var shown struct{ Origin string }
		if json.Unmarshal(o.Doc, &shown) == nil {
			n.usesDaoSuffix = n.usesDaoSuffix || strings.HasSuffix(shown.Origin, daoSuffix)
		}
	}

	n.subjects = map[string]namesByID{"GROUP": indexByID(s, fsm.ServerGroup), "USER": indexByID(s, fsm.ServerUser)}
	n.roles = s.roles

	return n, nil
}
