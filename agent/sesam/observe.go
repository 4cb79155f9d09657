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

// serverState is what has been read of a server.
type serverState struct {
	release             string
	zone                string // the server's time zone; "" if unknown
	missingCapabilities map[string]string
	objects             map[fsm.RemoteKind][]fsm.Observed // sorted by name; without kinds that were never read
	packed              map[fsm.RemoteKind]string         // see [serverState.pack]
	events              events
	roles               groupRoles
	reach               listReach
	runs                map[string][]run           // by task
	summaries           map[string]*fsm.RunSummary // likewise
	isDisabled          map[string]bool            // likewise; only for a read of the results
}

func newServerState() *serverState {
	return &serverState{
		missingCapabilities: make(map[string]string),
		objects:             make(map[fsm.RemoteKind][]fsm.Observed),
		packed:              make(map[fsm.RemoteKind]string),
	}
}

// list is one of the lists that the cluster reads from servers.
type list struct {
	capability  string // that a server lacks if the list can't be read
	kind        fsm.RemoteKind
	reader      reader
	givesAccess bool // it decides who may do what
}

type reader = func(ctx context.Context, c *rest.Client, s *serverState) ([]fsm.Observed, error)

// lists has each list after those that its reader needs.
var lists = []list{
	{fsm.CanGroups, fsm.ServerGroup, readGroups, true},
	{fsm.CanUsers, fsm.ServerUser, readUsers, true},
	{fsm.CanExternalGroups, fsm.ServerExternal, readExternalGroups, true},
	{fsm.CanCredentials, fsm.ServerCredential, readCredentials, true},
	{fsm.CanClients, fsm.ServerClient, listReader("clients", observedClient), false},
	{fsm.CanTasks, fsm.ServerTask, readTasks, false},
	{fsm.CanEvents, fsm.ServerEvent, readEvents, false},
	{fsm.CanSchedules, fsm.ServerSchedule, readSchedules, false},
	{fsm.CanDatastores, fsm.ServerDatastore, listReader("datastores", observedDatastore), false},
	{fsm.CanLocations, fsm.ServerLocation, readLocations, false},
	{fsm.CanPools, fsm.ServerPool, listReader("mediapools", observedPool), false},
	{fsm.CanCommandEvents, fsm.ServerCommandEvent, readCommandEvents, false},
	{fsm.CanACLs, fsm.ServerACL, readAccessLists, true},
	{fsm.CanResults, fsm.ServerResult, readResults, false},
}

func listOf(kind fsm.RemoteKind) list {
	return lists[slices.IndexFunc(lists, func(l list) bool { return l.kind == kind })]
}

// errNotUnderstood means that a list has rows without the members that its reader needs.
var errNotUnderstood = errors.New("the response has an unknown form")

// readInfo reads the release and the time zone.
func (s *serverState) readInfo(ctx context.Context, c *rest.Client) error {
	info, err := c.Get(ctx, rest.PathV2+"server/info")
	if err == nil {
		s.release, s.zone = info.Object().Text("release"), info.Object().Text("timezone")
	}

	return err
}

// read reads one list. If that fails, the server lacks its capability, and the earlier objects stay.
func (s *serverState) read(ctx context.Context, c *rest.Client, l list) error {
	meter := rest.MeterOf(ctx)
	before := *meter
	found, err := l.reader(meter.Watch(ctx), c, s)

	// A skipped result can't make a task look better than its state, so a few don't matter.
	rows, skipped := meter.Rows-before.Rows, meter.Skipped-before.Skipped
	isPartial := err == nil && skipped > 0 && (l.kind != fsm.ServerResult || 2*skipped >= rows)
	if isPartial {
		err = fmt.Errorf("%w: %d of %s were understood", errNotUnderstood, rows-skipped, fsm.Plural(rows, "row"))
		found = append(found, s.objectsOf(l.kind)...)
	}

	delete(s.missingCapabilities, l.capability)
	if err != nil {
		s.missingCapabilities[l.capability] = err.Error()
	}

	if err == nil || isPartial {
		s.setObjects(l.kind, uniqueByName(found))
	}

	return err
}

// uniqueByName sorts objects by name, and keeps the first of each name.
func uniqueByName(all []fsm.Observed) []fsm.Observed {
	slices.SortStableFunc(all, func(a, b fsm.Observed) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(all, func(a, b fsm.Observed) bool { return a.Name == b.Name })
}

// isLack reports whether an error of a read means that the server works, but doesn't offer that list.
func isLack(err error) bool {
	return errors.Is(err, rest.ErrUnsupported) || errors.Is(err, rest.ErrDenied) || errors.Is(err, errNotUnderstood)
}

// listReader returns a reader for a resource that is listed with GET.
func listReader(resource string, convert func(o rest.Object) fsm.Observed) reader {
	return func(ctx context.Context, c *rest.Client, _ *serverState) ([]fsm.Observed, error) {
		return observeList(ctx, c, resource, nil, convert)
	}
}

// readUsers doesn't believe an empty list, since the cluster has just logged in with an account.
func readUsers(ctx context.Context, c *rest.Client, s *serverState) ([]fsm.Observed, error) {
	all, err := observeList(ctx, c, "users", nil, observedUser)
	if err == nil && len(all) == 0 && len(s.objectsOf(fsm.ServerUser)) > 0 {
		err = fmt.Errorf("%w: the list has become empty", errNotUnderstood)
	}

	return all, err
}

// observeList reads a list. convert returns no name for a row that it doesn't understand.
func observeList(
	ctx context.Context,
	c *rest.Client,
	resource string,
	filter any,
	convert func(o rest.Object) fsm.Observed,
) (all []fsm.Observed, err error) {
	err = c.ForEach(ctx, rest.PathV2+resource, filter, func(o rest.Object) {
		if one := convert(o); one.Name != "" {
			all = append(all, withDocument(o, one))
		} else {
			rest.MeterOf(ctx).Skipped++
		}
	})

	return all, err
}

func observedByName(kind fsm.RemoteKind, o rest.Object) fsm.Observed {
	return fsm.Observed{
		Name:     o.Text("name"),
		Remote:   o.Text("id"),
		ListKeys: idKeys(kind, o),
		Facts:    fsm.Facts{Enabled: o.Bool("exec", true)},
	}
}

func observedGroup(o rest.Object) fsm.Observed {
	return fsm.Observed{
		Name:   o.Text("name"),
		Remote: o.Text("id"),
		Facts:  fsm.Facts{Enabled: o.Bool("enabled", true), Comment: o.Text("usercomment")},
	}
}

func observedUser(o rest.Object) fsm.Observed {
	user := observedGroup(o)
	user.Facts.Groups = o.Names("groups")
	return user
}

func observedClient(o rest.Object) fsm.Observed {
	return fsm.Observed{
		Name:     o.Text("name"),
		Remote:   o.Text("id"),
		Parent:   o.Name("location"),
		ListKeys: append(idKeys(fsm.ServerClient, o), idKey(fsm.ServerLocation, o.ID("location"))),
		Facts:    fsm.Facts{Enabled: o.Bool("permit", true), Comment: o.Text("usercomment")},
	}
}
