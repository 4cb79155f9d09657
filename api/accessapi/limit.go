package accessapi

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"bcm/api/hiding"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// Limit says for which clients the rights of a group or an API token hold.
type Limit struct {
	// The rights hold for all clients, also for later ones
	AllClients bool `json:"all_clients"`

	// Otherwise they hold for the clients with these names
	Clients []string `json:"clients"`

	// And for the clients that have all of these labels
	ClientLabels map[string]string `json:"client_labels"`

	// The right backups:restore includes downloads
	Download bool `json:"download"`
}

// LimitChange changes a limit. Omitted fields stay the same.
type LimitChange struct {
	// Default: true, unless clients or labels are given
	AllClients *bool `json:"all_clients,omitempty"`

	// Ids or names of clients, or names of clients of SEP sesam servers
	Clients *[]string `json:"clients,omitempty"`

	// Also selects the clients that have all of these labels
	ClientLabels *map[string]string `json:"client_labels,omitempty"`

	// Default: true
	Download *bool `json:"download,omitempty"`
}

func showLimit(v *fsm.View, l fsm.Limit) Limit {
	var set fsm.ClientSet
	fsm.SetIfGiven(&set, l.Clients)

	names := slices.Clone(set.OnServers)
	for _, id := range set.IDs {
		if c, ok := v.Clients.Get(id); ok {
			names = append(names, c.Name)
		}
	}

	slices.Sort(names)

	return Limit{l.Clients == nil, model.List(names), model.Labels(set.Labels), !l.NoDownload}
}

// describe names the clients of a limit that leaves some out.
func (l *Limit) describe() string {
	var parts, labels []string
	for _, key := range slices.Sorted(maps.Keys(l.ClientLabels)) {
		labels = append(labels, key+"="+l.ClientLabels[key])
	}

	if len(l.Clients) > 0 {
		parts = append(parts, strings.Join(l.Clients, ", "))
	}
	if len(labels) > 0 {
		parts = append(parts, "the clients with "+strings.Join(labels, " and "))
	}

	return cmp.Or(strings.Join(parts, " and "), "no client")
}

// redact removes the clients that the user may not see.
func (l *Limit) redact(c *rest.Call) {
	l.Clients = slices.DeleteFunc(l.Clients, func(name string) bool {
		return !c.Sees(hiding.Guards(c.View.GuardsOf(&fsm.RemoteObject{
			Kind:     fsm.ServerClient, // its guards include the cluster's client of that name
			Observed: fsm.Observed{Name: name},
		})))
	})
}

// from returns the change of a limit for a command. Forms send all fields, so it leaves out a change that
// keeps having no limit, which older formats and predefined groups refuse.
func (in *LimitChange) from(old fsm.Limit) command.LimitChange {
	selects := len(fsm.ValueOf(in.Clients))+len(fsm.ValueOf(in.ClientLabels)) > 0
	isOff := func(flag *bool) bool { return flag != nil && !*flag }
	if old == (fsm.Limit{}) && !selects && !isOff(in.AllClients) && !isOff(in.Download) {
		return command.LimitChange{}
	}

	return command.LimitChange{
		AllClients: in.AllClients,
		Clients:    in.Clients,
		Labels:     in.ClientLabels,
		Download:   in.Download,
	}
}
