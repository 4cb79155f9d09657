package sesam

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// serverState is the result of reading a server's state.
type serverState struct {
	release             string
	zone                string // the server's time zone; "" if unknown
	missingCapabilities map[string]string
	objects             map[fsm.RemoteKind][]fsm.Observed
}

// readState reads everything that the cluster tracks of a server. Unsupported parts are recorded as
// missing capabilities; any other error is returned.
func readState(ctx context.Context, c *rest.Client) (*serverState, error) {
	s := &serverState{missingCapabilities: make(map[string]string), objects: make(map[fsm.RemoteKind][]fsm.Observed)}
	info, err := c.Get(ctx, rest.PathV2+"server/info")
	if err != nil {
		return nil, err
	}

	s.release = info.Object().Text("release")
	s.zone = info.Object().Text("timezone")
	for _, k := range []fsm.RemoteKind{
		fsm.ServerGroup, fsm.ServerUser, fsm.ServerExternal, fsm.ServerCredential, fsm.ServerClient,
		fsm.ServerTask, fsm.ServerSchedule, fsm.ServerDatastore, fsm.ServerResult, fsm.ServerACL,
	} {
		if err := readKind(ctx, c, s, k); err != nil {
			return nil, fmt.Errorf("%ss: %w", k, err)
		}
	}

	return s, nil
}

// readKind reads the objects of one kind.
func readKind(ctx context.Context, c *rest.Client, s *serverState, k fsm.RemoteKind) error {
	found, err := readers[k](ctx, c, s)
	if errors.Is(err, errTooEarly) {
		return nil
	}

	lacking := capabilityByKind[k]
	if errors.Is(err, rest.ErrUnsupported) || errors.Is(err, rest.ErrDenied) {
		if lacking != "" {
			s.missingCapabilities[lacking] = err.Error()
		}
		return nil
	}

	if err != nil {
		return err
	}
	if found == nil {
		found = []fsm.Observed{}
	}

	slices.SortFunc(found, func(a, b fsm.Observed) int { return strings.Compare(a.Name, b.Name) })
	s.objects[k] = slices.CompactFunc(found, func(a, b fsm.Observed) bool { return a.Name == b.Name })
	return nil
}

// capabilityByKind maps a kind of object to the capability that is missing if a server doesn't list
// it.
var capabilityByKind = map[fsm.RemoteKind]string{
	fsm.ServerUser:       fsm.CanUsers,
	fsm.ServerGroup:      fsm.CanGroups,
	fsm.ServerACL:        fsm.CanACLs,
	fsm.ServerExternal:   fsm.CanExternalGroups,
	fsm.ServerCredential: fsm.CanCredentials,
}

// reader reads the objects of one kind.
type reader = func(ctx context.Context, c *rest.Client, s *serverState) ([]fsm.Observed, error)

// readers has the reader of each kind. The paths and members are those of the sesam API;
// undocumented ones aren't relied on.
var readers = map[fsm.RemoteKind]reader{
	fsm.ServerGroup: listReader("groups", func(o rest.Object) fsm.Observed {
		return fsm.Observed{
			Name:   o.Text("name"),
			Remote: o.Text("id"),
			Facts:  fsm.Facts{Enabled: o.Bool("enabled", true), Comment: o.Text("usercomment")},
		}
	}),
	fsm.ServerUser: listReader("users", func(o rest.Object) fsm.Observed {
		return fsm.Observed{
			Name:   o.Text("name"),
			Remote: o.Text("id"),
			Facts: fsm.Facts{
				Enabled: o.Bool("enabled", true),
				Comment: o.Text("usercomment"),
				Groups:  o.Names("groups"),
			},
		}
	}),
	fsm.ServerClient: listReader("clients", func(o rest.Object) fsm.Observed {
		return fsm.Observed{
			Name:   o.Text("name"),
			Remote: o.Text("id"),
			Parent: o.Name("location"),
			Facts:  fsm.Facts{Enabled: o.Bool("permit", true), Comment: o.Text("usercomment")},
		}
	}),
	fsm.ServerTask:     readTasks,
	fsm.ServerSchedule: readSchedules,
	fsm.ServerDatastore: listReader("datastores", func(o rest.Object) fsm.Observed {
		return fsm.Observed{
			Name:   o.Text("name"),
			Remote: o.Text("name"),
			State:  o.Text("status"),
			Facts:  fsm.Facts{Enabled: true, Comment: o.Text("usercomment")},
		}
	}),
	fsm.ServerResult:     readResults,
	fsm.ServerExternal:   readExternalGroups,
	fsm.ServerCredential: readCredentials,
	fsm.ServerACL:        readAccessLists,
}

// listReader returns a reader for a resource that is listed with GET.
func listReader(resource string, read func(o rest.Object) fsm.Observed) reader {
	return func(ctx context.Context, c *rest.Client, _ *serverState) ([]fsm.Observed, error) {
		return observeList(ctx, c, resource, nil, read)
	}
}

// observeList reads a list and skips objects for which read returns no name.
func observeList(
	ctx context.Context,
	c *rest.Client,
	resource string,
	filter any,
	read func(o rest.Object) fsm.Observed,
) (all []fsm.Observed, err error) {
	err = c.ForEach(ctx, rest.PathV2+resource, filter, func(o rest.Object) {
		if one := read(o); one.Name != "" {
			all = append(all, withDocument(o, one))
		}
	})

	return all, err
}
