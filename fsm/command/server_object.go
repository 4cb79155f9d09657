package command

import (
	"bytes"
	"slices"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// A monitoring node reports only changes. So that its silence isn't taken for "nothing has changed", it
// also confirms regularly that it still reads the server.

// ConfirmRead reports that a server was read, and is as it was last reported.
type ConfirmRead struct {
	ID         string `cbor:"id"`
	WantedRead uint64 `cbor:"wanted_read,omitempty" since:"17"` // as the node knew it when the read began
}

// Apply refuses a server that counts as unreachable. The node then reports everything again.
func (c *ConfirmRead) Apply(tx *fsm.Tx) (string, error) {
	node, old, err := findMonitoredServer(tx, c.ID)
	if err != nil {
		return "", err
	}
	if !old.Reachable() {
		return "", fsm.Errorf(fsm.Conflict, "server %s counts as unreachable; report its state", node.Ref())
	}

	s := *old
	s.ReadAt = tx.At
	if !tx.AwaitsFormat(17) {
		s.AnsweredAt = tx.At
	}

	endAwaitedReads(tx, &s, c.WantedRead)
	fsm.Put(tx, tx.Servers, &s)
	expireDefinitions(tx, s.ID)

	return s.ID, nil
}

// MarkUnread records that nobody has confirmed a read of a server for [fsm.MaxUnread].
type MarkUnread struct {
	ID     string     `cbor:"id"`
	ReadAt table.Time `cbor:"read_at"` // that the plan saw
}

// Apply implements [fsm.Command].
func (c *MarkUnread) Apply(tx *fsm.Tx) (string, error) {
	node, old, err := findServer(tx, c.ID)
	if err != nil {
		return "", err
	}
	if old.ReadAt != c.ReadAt || !old.Reachable() {
		return "", fsm.Errorf(fsm.Conflict, "server %s was reported meanwhile", node.Ref())
	}

	if tx.FailsOver(old) {
		putRoute(tx, node, *old, old.Monitor, "it was not read for more than "+fsm.MaxUnread.String())
		return old.ID, nil
	}

	s := *old
	s.Error = "node " + tx.NodeName(s.Monitor) + " has not read it for more than " + fsm.MaxUnread.String()
	setServerStatus(tx, node, fsm.Offline, s.Error)
	fsm.Put(tx, tx.Servers, &s)

	return s.ID, nil
}

// ObserveObjects reports which objects of one kind have changed on a server. It comes from
// the node that monitors the server.
type ObserveObjects struct {
	Server   string         `cbor:"server"`
	Kind     fsm.RemoteKind `cbor:"kind"`
	Complete bool           `cbor:"whole,omitempty"` // Objects and Keep list all objects of the kind
	Objects  []fsm.Observed `cbor:"objects,omitempty"`
	Gone     []string       `cbor:"gone,omitempty"` // names
	// names of objects that follow in later reports, when one report cannot hold all
	Keep []string `cbor:"keep,omitempty"`
	More bool     `cbor:"more,omitempty" since:"15"` // see [fsm.SyncState.Reporting]

	// AfterRestart says that the server has ended the cluster's session since the last report.
	AfterRestart bool `cbor:"restarted,omitempty" since:"16"`
}

// Apply skips objects with unusable names, and new objects beyond the limit of a server.
func (c *ObserveObjects) Apply(tx *fsm.Tx) (string, error) {
	if !slices.Contains(fsm.RemoteKinds(), c.Kind) {
		return "", fsm.NotOneOf("kind", c.Kind, fsm.RemoteKinds())
	}

	_, s, err := findMonitoredServer(tx, c.Server)
	if err != nil {
		return "", err
	}

	replaced := c.replacedRows(tx, s.ID)
	setAsideRenamed(tx, c, replaced)
	newTasks, strangers := c.newTasks(tx, s.ID), c.clientsWithOtherTasks(tx)
	traceChanges(tx, s, c)

	present := make(map[string]bool, len(c.Objects))
	for i := range c.Objects {
		o := &c.Objects[i]
		if o.Name == "" || len(o.Name) > fsm.MaxRemoteName {
			continue // the object could not be shown, or found again
		}
		if len(o.Doc) > fsm.MaxRemoteDoc {
			o.Doc = nil
		}
		if slices.ContainsFunc(o.Calendar, func(r calendar.Rule) bool { return r.Check() != nil }) {
			o.Calendar = nil
		}

		present[storeObserved(tx, s, c.Kind, o)] = true
	}

	stopKeepingDefinitions(tx, c, present)
	gone := c.dropMissing(tx, s, present)
	followPairings(tx, s, c.Kind, gone)
	followLists(tx, c, slices.Concat(gone, replaced))
	followIdleClients(tx, s, c, replaced)
	forgetTasksOfStrangers(tx, c, replaced)
	for _, client := range strangers {
		forgetPredecessor(tx, s.ID, client.Kind, client.Name)
		beginAnew(tx, client.ID)
	}

	endRetirements(tx, newTasks)
	forgetResultsOfStrangers(tx, s.ID, c.Kind)

	s, _ = tx.Servers.Get(s.ID) // its marks may have changed
	if s.Sync.Reporting != c.More {
		reporting := *s
		reporting.Sync.Reporting = c.More
		fsm.Put(tx, tx.Servers, &reporting)
	}

	return s.ID, nil
}

// dropMissing drops the objects that the server no longer has, and returns them.
func (c *ObserveObjects) dropMissing(tx *fsm.Tx, s *fsm.SesamServer, present map[string]bool) []*fsm.RemoteObject {
	var gone []*fsm.RemoteObject
	for _, name := range c.Gone {
		if m, ok := tx.RemoteObject(s.ID, c.Kind, name); ok {
			gone = append(gone, m)
		}
	}

	if c.Complete {
		for _, name := range c.Keep {
			present[fsm.RemoteObjectID(s.ID, c.Kind, name)] = true
		}

		for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, s.ID, c.Kind) {
			if !present[m.ID] {
				gone = append(gone, m)
			}
		}
	}

	traceRemovals(tx, s, gone)
	keepDefinitions(tx, s, gone, c.AfterRestart)
	for _, m := range gone {
		rememberObject(tx, m)
		if !markLost(tx, m) {
			fsm.Drop(tx, tx.RemoteObjects, m.ID)
			noticePasswordLoss(tx, s, m, nil)
		}
	}

	return gone
}

// storeObserved stores an object as it was seen and returns its id. An unchanged row is left
// alone.
func storeObserved(tx *fsm.Tx, s *fsm.SesamServer, kind fsm.RemoteKind, o *fsm.Observed) (id string) {
	id = fsm.RemoteObjectID(s.ID, kind, o.Name)
	m := fsm.RemoteObject{
		ID:       id,
		Server:   s.ID,
		Kind:     kind,
		Observed: *o,
	}

	old, ok := tx.RemoteObjects.Get(id)
	if ok {
		m.Meta = old.Meta
		m.Managed, m.Runs = old.Managed, old.Runs
		m.AlteredAt = old.AlteredAt
		isAltered := o.Facts.Enabled != old.Facts.Enabled || !slices.Equal(o.Schedules, old.Schedules)
		if isAltered && s.FirstResultsAt != 0 {
			m.AlteredAt = tx.At
		}

		m.DisabledByCluster = old.DisabledByCluster && !o.Facts.Enabled && (o.Remote == old.Remote || !hasPairings(tx))
		if old.ChangedBy == fsm.OriginCluster && o.Changed == old.Changed && len(old.Facts.Diff(&o.Facts)) == 0 {
			m.ChangedBy = fsm.OriginCluster // nobody has changed it since
		}
		if bytes.Equal(table.MustEncode(&m), table.MustEncode(old)) {
			return id
		}

		noticePasswordLoss(tx, s, old, o)
	} else if tx.RemoteObjects.Count("server", s.ID) >= fsm.MaxRemoteObjects {
		return id
	}

	identify(tx, old, &m)
	fsm.Put(tx, tx.RemoteObjects, &m)
	followTask(tx, old, &m)

	return id
}
