package clusterapi

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/spec"
	"bcm/fsm/table"
)

// SnapshotPreview is the result that the restore of a snapshot would have.
type SnapshotPreview struct {
	Items            []SnapshotEffect `json:"items"`
	BackupsReturning int              `json:"backups_returning"` // deleted backups that are listed again
	BackupsGoing     int              `json:"backups_going"`     // later backups that are no longer listed
	Passwords        []string         `json:"passwords"`         // users who keep a password that was set later
	Factors          []string         `json:"factors"`           // users who keep later changes of second factors
}

// SnapshotEffect is the effect of a restore on an object, or on one of its fields.
type SnapshotEffect struct {
	// "stays" means that the result differs from the snapshot; "syncs" and "waits" are about a SEP sesam server
	Effect string `json:"effect" enum:"returns,goes,changes,stays,syncs,waits"`
	Kind   string `json:"kind"`
	Name   string `json:"name"`
	Field  string `json:"field,omitempty"`
	// the value that loses: the present one if the field changes, the snapshot's if it stays
	InsteadOf string `json:"instead_of,omitempty"`
	Result    string `json:"result,omitempty"`
}

// maxPreviewSize is the size of the largest snapshot that the managers restore.
const maxPreviewSize = 1 << 30

// previewSnapshot restores a snapshot into a copy of the state.
func previewSnapshot(c *rest.Call) (SnapshotPreview, error) {
	body := &io.LimitedReader{R: c.Request.Body, N: maxPreviewSize + 1}
	snapshot, err := fsm.ReadSnapshot(body)
	if body.N == 0 {
		return SnapshotPreview{}, fsm.Errorf(problem.TooLarge, "the snapshot is larger than %d bytes", maxPreviewSize)
	}
	if err != nil {
		return SnapshotPreview{}, fsm.Errorf(fsm.Invalid, "%v", err)
	}

	if err := command.CheckSnapshotFormat(c.View.Tables, snapshot.Version()); err != nil {
		return SnapshotPreview{}, err
	}

	result, err := command.TryRestore(c.View, snapshot, table.At(c.Now()))
	if err != nil {
		return SnapshotPreview{}, err
	}

	p := &restorePreview{present: c.View.Tables, snapshot: snapshot.Tables, result: result.Tables}
	p.at = result.At
	p.out = SnapshotPreview{Items: []SnapshotEffect{}, Passwords: []string{}, Factors: []string{}}
	p.addObjects()
	p.addBackups()
	p.addLogins()
	p.addSteps()

	order := strings.Fields("returns goes changes stays syncs waits")
	slices.SortStableFunc(p.out.Items, func(a, b SnapshotEffect) int {
		return cmp.Or(slices.Index(order, a.Effect)-slices.Index(order, b.Effect),
			cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})

	return p.out, nil
}

// restorePreview compares the result of a restore with the two states that it comes from.
type restorePreview struct {
	present, snapshot, result *fsm.Tables
	at                        table.Time
	out                       SnapshotPreview
}

func (p *restorePreview) add(effect, kind, name string, c fsm.FieldChange) {
	p.out.Items = append(p.out.Items, SnapshotEffect{effect, kind, name, c.Field, c.Old, c.New})
}

// addObject adds the effects on one object. describe returns nil for a state that lacks it.
func (p *restorePreview) addObject(kind, name string, describe func(*fsm.Tables) spec.Fields) {
	now := describe(p.present)
	saved := describe(p.snapshot)
	result := describe(p.result)
	switch {
	case now != nil && result == nil:
		p.add("goes", kind, name, fsm.FieldChange{})
	case now == nil && result != nil:
		p.add("returns", kind, name, fsm.FieldChange{})
	case saved == nil && result != nil:
		p.add("stays", kind, name, fsm.FieldChange{})
	}

	for _, c := range spec.Compare(now, result) {
		p.add("changes", kind, name, c)
	}
	for _, c := range spec.Compare(saved, result) {
		p.add("stays", kind, name, c)
	}
}

func (p *restorePreview) addObjects() {
	addRows(p, "node", p.result.Nodes, describeNode)
	addRows(p, "user", p.result.Users, spec.User)
	addRows(p, "group", p.result.Groups, spec.Group)
	addRows(p, "token", p.result.Tokens, describeToken)
	addRows(p, "provider", p.result.Providers, spec.Provider)
	addRows(p, "credential", p.result.Credentials, spec.Credential)
	addRows(p, "access list", p.result.ACLs, spec.AccessList)
	addRows(p, "receiver", p.result.Receivers, spec.Receiver)
	addRows(p, "repository", p.result.Repositories, spec.Repository)
	addRows(p, "schedule", p.result.Schedules, spec.Schedule)
	addRows(p, "task", p.result.Tasks, spec.Task)
	addRows(p, "client", p.result.Clients, func(t *fsm.Tables, c *fsm.Client) spec.Fields {
		return append(spec.Client(t, c), spec.Assignment(t, c.ID)...)
	})

	p.addObject("settings", "cluster", spec.Settings)
	p.addObject("settings", "mail server", spec.MailServer)
	p.addObject("settings", "state copies", spec.StateCopies)
}

// addRows adds the effects on the rows of a table of the result, and on those that go.
func addRows[T any](p *restorePreview, kind string, rows table.Table[T], describe func(*fsm.Tables, *T) spec.Fields) {
	position := slices.IndexFunc(p.result.List(), func(t table.Any) bool { return t.Name() == rows.Name() })
	in := make(map[*fsm.Tables]table.Table[T])
	for _, t := range []*fsm.Tables{p.present, p.snapshot, p.result} {
		in[t] = t.List()[position].(table.Table[T])
	}

	seen := make(map[string]bool)
	for _, state := range []*fsm.Tables{p.result, p.present} {
		for row := range in[state].All() {
			id := rows.Meta(row).ID
			if seen[id] {
				continue
			}

			seen[id] = true
			p.addObject(kind, nameOfRow(state, rows, row), func(t *fsm.Tables) spec.Fields {
				if row, ok := in[t].Get(id); ok {
					return describe(t, row)
				}
				return nil
			})
		}
	}
}

func nameOfRow[T any](t *fsm.Tables, rows table.Table[T], row *T) string {
	if list, isList := any(row).(*fsm.ACL); isList {
		return list.Noun + "/" + t.ListedObject(list)
	}

	return cmp.Or(rows.Label(row), rows.Meta(row).ID)
}

func describeNode(t *fsm.Tables, n *fsm.Node) spec.Fields {
	certificate, _ := t.Certificates.Get(n.Certificate)
	return append(spec.Node(t, n),
		spec.Field{Name: "enabled", Value: !sesamsync.IsDisabled(t, n.ID)},
		spec.Field{Name: "revoked", Value: fsm.ValueOf(certificate).RevokedAt != 0})
}

func describeToken(_ *fsm.Tables, token *fsm.Token) spec.Fields {
	if token.Kind == fsm.Session {
		return nil
	}
	return spec.Fields{{Name: "revoked", Value: token.Revoked}}
}

// addBackups names only the protected ones of the backups that return or go, because they can be millions.
func (p *restorePreview) addBackups() {
	for now := range p.present.Backups.All() {
		b, stays := p.result.Backups.Get(now.ID)
		if !now.IsStored() || stays && b.IsStored() {
			continue
		}

		p.out.BackupsGoing++
		why := now.ProtectionReason(p.at)
		if why != "" {
			p.add("goes", "backup", now.ID, fsm.FieldChange{New: "not listed without its client, but still " + why})
		}
	}

	for b := range p.result.Backups.All() {
		switch now, exists := p.present.Backups.Get(b.ID); {
		case b.IsStored() && (!exists || !now.IsStored()):
			p.out.BackupsReturning++
		case exists && b.BackupProtection != fsm.BackupProtection{}:
			p.addObject("backup", b.ID, func(t *fsm.Tables) spec.Fields {
				if row, ok := t.Backups.Get(b.ID); ok {
					return spec.Backup(t, row)
				}
				return nil
			})
		}
	}
}

func (p *restorePreview) addLogins() {
	isSame := func(a, b fsm.Factor) bool { return a.ID == b.ID }
	for u := range p.result.Users.All() {
		saved, _ := p.snapshot.Users.Get(u.ID)
		if u.Password != fsm.NoPassword && u.Password != fsm.ValueOf(saved).Password {
			p.out.Passwords = append(p.out.Passwords, u.Name)
		}
		if !slices.EqualFunc(p.snapshot.LoginOf(u.ID).Factors, p.result.LoginOf(u.ID).Factors, isSame) {
			p.out.Factors = append(p.out.Factors, u.Name)
		}
	}

	slices.Sort(p.out.Passwords)
	slices.Sort(p.out.Factors)
}

// addSteps adds the new differences of managed servers.
func (p *restorePreview) addSteps() {
	for s := range p.result.Servers.By("mode", string(fsm.Managed)) {
		var known []fsm.Step
		if now, exists := p.present.Servers.Get(s.ID); exists {
			known = sesamsync.Compare(p.present, now)
		}

		for _, step := range fsm.WithoutSteps(sesamsync.Compare(p.result, s), known) {
			effect := "syncs"
			if step.Held != "" {
				effect = "waits"
			}

			p.add(effect, "node", p.result.NodeName(s.ID), fsm.FieldChange{New: fsm.SummariseSteps([]fsm.Step{step})})
		}
	}
}
