package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// LimitChange changes a limit. Absent fields stay as they are.
type LimitChange struct {
	// AllClients says whether the limit leaves out no client. Naming a client or a label sets it to false.
	AllClients fsm.Opt[bool]              `cbor:"all_clients,omitempty"`
	Clients    fsm.Opt[[]string]          `cbor:"clients,omitempty"` // ids or names
	Labels     fsm.Opt[map[string]string] `cbor:"labels,omitempty"`
	Download   fsm.Opt[bool]              `cbor:"download,omitempty"`
}

// maxLimitClients bounds the clients that a limit names. Labels select more.
const maxLimitClients = 1000

// apply changes a limit, and checks that it can narrow the rights.
func (c LimitChange) apply(tx *fsm.Tx, l *fsm.Limit, rights []fsm.Right) error {
	var set fsm.ClientSet
	fsm.SetIfGiven(&set, l.Clients)
	fsm.SetIfGiven(&set.Labels, c.Labels)

	if err := fsm.CheckLabels(set.Labels); err != nil {
		return err
	}
	if c.Clients != nil {
		if err := resolveClients(tx, &set, *c.Clients); err != nil {
			return err
		}
	}

	selects := len(fsm.ValueOf(c.Clients))+len(fsm.ValueOf(c.Labels)) > 0
	switch {
	case fsm.ValueOf(c.AllClients) && selects:
		return fsm.InvalidField("all_clients", "can't be combined with clients or labels")
	case fsm.ValueOf(c.AllClients):
		l.Clients = nil
	case selects || c.AllClients != nil || l.Clients != nil: // an empty set selects no client
		l.Clients = &set
	}

	if c.Download != nil {
		l.NoDownload = !*c.Download
	}

	for _, r := range rights {
		if l.Clients != nil && !slices.Contains(fsm.ClientRights(), r) {
			return fsm.InvalidField("rights", "%s reaches beyond single clients, so it can't be limited to some; "+
				"leave it out, or keep only these: %v", r, fsm.ClientRights())
		}
	}

	return nil
}

// resolveClients puts clients into a set, in place of those that it names.
func resolveClients(tx *fsm.Tx, set *fsm.ClientSet, refs []string) error {
	if len(refs) > maxLimitClients {
		return fsm.InvalidField("clients", "at most %d; select more by a label", maxLimitClients)
	}

	if hasIdentities(tx) {
		return selectClients(tx, set, refs)
	}

	var ids, names []string
	for _, ref := range refs {
		own, isOwn := tx.Clients.Find(ref)
		onServers := slices.Collect(sesamsync.RemoteObjectsNamed(tx.Tables, fsm.ServerClient, ref))

		switch {
		case isOwn:
			if err := tx.CheckAccess(tx.GuardsOf(own)...); err != nil {
				return err
			}
			ids = append(ids, own.ID)
		case len(onServers) > 0 || slices.Contains(set.OnServers, ref):
			names = append(names, ref)
		default:
			return fsm.UnknownField("clients", "client", ref)
		}
	}

	set.IDs, set.OnServers = table.SortedSet(ids), table.SortedSet(names)

	return nil
}

func selectClients(tx *fsm.Tx, set *fsm.ClientSet, refs []string) error {
	var ids, onServers []string
	for _, ref := range refs {
		s, err := tx.Select(fsm.ClientSchema.Name, ref)
		vanished := onlyThose(set.OnServers, func(id string) bool {
			return !tx.RemoteObjects.Has(id) && tx.RemoteName(id) == ref
		})
		if err != nil && len(vanished) == 0 {
			return fsm.UnknownField("clients", "client", ref)
		}

		if s.Own.ID != "" {
			if err := tx.CheckAccess(tx.GuardsOfObject(s.Own)...); err != nil {
				return err
			}
			ids = append(ids, s.Own.ID)
		}

		onServers = slices.Concat(onServers, s.OnServers, vanished)
	}

	set.IDs, set.OnServers = table.SortedSet(ids), table.SortedSet(onServers)
	return nil
}
