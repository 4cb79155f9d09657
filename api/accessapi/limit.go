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

	// Otherwise they hold for these clients. A name that would also mean others is SERVER/NAME or cluster/NAME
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

	// Ids, names, SERVER/NAME or cluster/NAME of clients. A bare name means all clients that have it now
	Clients *[]string `json:"clients,omitempty"`

	// Also selects the clients that have all of these labels
	ClientLabels *map[string]string `json:"client_labels,omitempty"`

	// Default: true
	Download *bool `json:"download,omitempty"`
}

func showLimit(v *fsm.View, l fsm.Limit) Limit {
	var set fsm.ClientSet
	fsm.SetIfGiven(&set, l.Clients)

	names := v.NamesOfSet(&set)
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
		s, _ := c.View.Select(fsm.ClientSchema.Name, name) // an unknown client is not shown
		return !slices.ContainsFunc(s.Objects(), func(o fsm.ObjectRef) bool {
			return c.Sees(hiding.Guards(c.View.GuardsOfObject(o)))
		})
	})
}

// from returns the change of a limit for a command. Forms send all fields, so it leaves out a change that
// keeps having no limit, which predefined groups refuse.
func (in *LimitChange) from(c *rest.Call, old fsm.Limit) command.LimitChange {
	const maxExplained = 10 // proxies limit the size of headers
	for i, ref := range fsm.ValueOf(in.Clients) {
		s, err := c.View.Select(fsm.ClientSchema.Name, ref)
		if err == nil && i < maxExplained {
			noteMeaning(c, ref, s)
		}
	}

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
