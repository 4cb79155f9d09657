package health

import (
	"cmp"
	"strings"
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Silence stops notifications about an alert.
type Silence struct {
	// null until the problem is solved
	Until *time.Time `json:"until"`

	By     string `json:"by"`
	Reason string `json:"reason"`
}

// IdleSilence is a silence whose alert doesn't exist now. It applies again if the alert returns.
type IdleSilence struct {
	// ID of the alert
	ID string `json:"id"`

	// Type of the alert
	Kind string `json:"kind"`

	Object  model.Object `json:"object"`
	Silence Silence      `json:"silence"`
}

// silenceOf returns the silence of an alert, if somebody has silenced it.
func (a *collector) silenceOf(id string) *Silence {
	known, ok := a.View.KnownAlerts.Get(id)
	if !ok || !known.IsSilenced(table.At(a.Now)) {
		return nil
	}

	s := &Silence{By: known.Silence.By, Reason: known.Silence.Reason}
	if known.Silence.Until != 0 {
		s.Until = new(known.Silence.Until.Time())
	}

	return s
}

// rightsByNoun has the rights that alerts about objects need. The other objects concern users.
var rightsByNoun = map[string]fsm.Right{
	"cluster":      fsm.ClusterRead,
	"receivers":    fsm.ClusterRead,
	"nodes":        fsm.NodesRead,
	"buckets":      fsm.NodesRead,
	"repositories": fsm.DataRead,
	"approvals":    fsm.DataRead,
	"clients":      fsm.BackupsRead,
	"tasks":        fsm.BackupsRead,
}

// idleSilences returns the silences that have outlasted their alerts.
func (a *collector) idleSilences() (all []IdleSilence) {
	current := make(map[string]bool, len(a.items))
	for i := range a.items {
		current[a.items[i].ID] = true
	}

	for known := range a.View.KnownAlerts.All() {
		if current[known.ID] || !known.IsSilencedBeyond(table.At(a.Now)) {
			continue
		}

		kind, rest, _ := strings.Cut(known.ID, ":")
		object, exists := a.objectOf(rest)
		if exists && a.Access.May(cmp.Or(rightsByNoun[object.Kind], fsm.UsersRead)) && a.SeesObject(object) {
			all = append(all, IdleSilence{
				ID:      known.ID,
				Kind:    kind,
				Object:  object,
				Silence: *a.silenceOf(known.ID),
			})
		}
	}

	return all
}

// objectOf returns the object at the end of an alert's id, such as "nodes:n1", and whether it still exists.
func (a *collector) objectOf(ref string) (model.Object, bool) {
	noun, id, _ := strings.Cut(ref, ":")
	if noun == "" || noun == "cluster" {
		return model.Object{Kind: "cluster", ID: string(a.View.Setting(fsm.ClusterID))}, true
	}
	if remote, ok := a.View.RemoteObjects.Get(id); ok {
		return model.ObjectOf(noun, id, remote.Name), true
	}

	for _, t := range a.View.List() {
		if t.Name() == noun {
			_, name, ok := t.Lookup(id)
			return model.ObjectOf(noun, id, cmp.Or(name, id)), ok
		}
	}

	return model.Object{}, false
}
