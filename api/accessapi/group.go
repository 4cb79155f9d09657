package accessapi

import (
	"cmp"

	"bcm/internal/advice"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/preview"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// Group is a set of users with the same rights.
type Group struct {
	rest.Meta
	Name        string `json:"name"`
	Description string `json:"description"`

	// Rights of the members; * means all
	Rights []string `json:"rights"`

	// Rank of the members; users cannot manage others of a higher rank
	Rank int `json:"rank"`

	// Number of members, in the cluster or with an account on a SEP sesam server
	Members int `json:"members"`

	// A disabled group gives its members no rights and no access
	Enabled bool `json:"enabled"`

	// Whether the group is built in; it cannot be removed, and its rights can't be changed
	Predefined bool `json:"predefined"`

	// For a predefined group: its name on SEP sesam servers; absent if they have no such group
	ServerName string `json:"server_name,omitempty"`

	// Names of LDAP and AD groups whose members get this group, also on SEP sesam servers
	External []string `json:"external"`

	// Origins of groups with this name: cluster, and names of SEP sesam servers
	Origins []string `json:"origins"`

	// The group on SEP sesam servers, and its namesakes
	Accounts []Account `json:"accounts"`

	// Whether one of those differs
	Differs bool `json:"differs"`

	// Groups of OpenID Connect providers whose members get this group, as PROVIDER=GROUP
	Claims []string `json:"claims"`

	// Members need a second factor to log in, unless they come from OpenID Connect
	RequireFactor bool `json:"require_factor"`

	// After a change: its effects on SEP sesam servers, gains first
	People []preview.AccessChange `json:"people,omitempty"`

	Limit
	rest.Origin
}

// GroupInput creates a group.
type GroupInput struct {
	Name        string   `json:"name"`
	Description string   `json:"description,omitempty"`
	Rights      []string `json:"rights,omitempty"`

	// 0 to 100
	Rank int `json:"rank,omitempty"`

	// Names of LDAP and AD groups whose members get this group, also on SEP sesam servers
	External []string `json:"external,omitempty"`

	// Default: true
	Enabled *bool `json:"enabled,omitempty"`

	// Groups of OpenID Connect providers whose members get this group, as PROVIDER=GROUP
	Claims *[]string `json:"claims,omitempty"`

	// Members need a second factor to log in, unless they come from OpenID Connect
	RequireFactor *bool `json:"require_factor,omitempty"`

	LimitChange
}

// GroupChange changes a group. Omitted fields stay the same.
type GroupChange struct {
	Name        *string   `json:"name,omitempty"`
	Description *string   `json:"description,omitempty"`
	Rights      *[]string `json:"rights,omitempty"`
	Rank        *int      `json:"rank,omitempty"`

	// Names of LDAP and AD groups; can be changed in a built-in group, too
	External *[]string `json:"external,omitempty"`

	// Can be changed in all groups except Superusers; enabling also needs the right users:write
	Enabled *bool `json:"enabled,omitempty"`

	// Groups of OpenID Connect providers whose members get this group, as PROVIDER=GROUP
	Claims *[]string `json:"claims,omitempty"`

	// Members need a second factor to log in, unless they come from OpenID Connect
	RequireFactor *bool `json:"require_factor,omitempty"`

	LimitChange
}

func groupTable(v *fsm.View) table.Table[fsm.Group] { return v.Groups }
func groupMeta(g *fsm.Group) *table.Meta            { return &g.Meta }
func groupID(g *fsm.Group) string                   { return g.ID }

func showGroup(_ *rest.API, v *fsm.View, g *fsm.Group) Group {
	h := groupHolder(v, g)
	accounts := h.accounts()

	return Group{
		Meta:        rest.MetaOf(&g.Meta),
		Name:        g.Name,
		Description: g.Description,
		Rights:      rest.Strings(g.Rights),
		Rank:        g.Rank,
		Members:     countMembers(v, g),
		Enabled:     !g.Disabled,
		Predefined:  g.Predefined,
		ServerName:  fsm.PredefinedServerGroups[g.ID],
		External:    model.List(g.External),
		Origins:     h.origins(accounts),
		Accounts:    accounts,
		Differs:     anyDiffers(accounts),
		Origin:      groupOrigin(v, g),

		Claims:        model.List(g.Claims),
		RequireFactor: g.RequireFactor,
		Limit:         showLimit(v, g.Limit),
	}
}

func redactGroup(c *rest.Call, _ *fsm.Group, shown *Group) { shown.redact(c) }

func groupOrigin(v *fsm.View, g *fsm.Group) rest.Origin {
	if _, own := v.Groups.Get(g.ID); own {
		return rest.Origin{Origin: g.Origin}
	}
	return rest.OriginOf(v, g.ID)
}

// GroupNoun defines groups.
func GroupNoun() rest.Noun[fsm.Group, Group] {
	return rest.Noun[fsm.Group, Group]{
		Name:        "groups",
		Right:       fsm.GroupsRead,
		OperationID: "listGroups",
		Summary:     "List groups",
		HasTopic:    true,
		Table:       groupTable,
		Meta:        groupMeta,
		Show:        showGroup,
		Redact:      redactGroup,
		RemoteRows:  model.AllForeign(fsm.ServerGroup, model.ForeignGroup),
		DefaultSort: "-rank,name",
		Filters: []listing.Filter[fsm.Group]{
			perAccount(listing.Bool[fsm.Group]("enabled", "Only enabled or only disabled groups", nil)),
			listing.Bool("predefined", "Only predefined or only custom groups", func(g *fsm.Group) bool {
				return g.Predefined
			}),
			listing.Bool("counterpart", "Only the servers' counterparts of predefined groups, or only others",
				isCounterpart),
			differsFilter(groupHolder),
			perAccount(rest.ByOrigin(groupMeta)),
		},
		Orders: []listing.Order[fsm.Group]{
			listing.ByName("name", func(g *fsm.Group) string { return g.Name }),
			listing.ByNumber("rank", func(g *fsm.Group) int64 { return int64(g.Rank) }),
			listing.ByNumber("enabled", func(g *fsm.Group) int64 { return rest.BoolOrder(!g.Disabled) }),
			{
				Name: "members",
				Key: func(v *fsm.View, g *fsm.Group) string {
					return table.TimeKey(table.Time(countMembers(v, g)))
				},
			},
			listing.ByCreation("", groupMeta),
			listing.ByChange(groupMeta),
		},
		MatchRelated: searchPerAccount[fsm.Group],
		Scope:        searchGroups,
		Routes: []rest.Route{
			rest.Post("/v1/groups", fsm.GroupsWrite, "createGroup", "Create a group",
				rest.Create("/v1/groups/", createGroup)),
			rest.Get("/v1/groups/{group}", fsm.GroupsRead, "getGroup", "Get a group", rest.Handle(getGroup)),
			rest.Patch("/v1/groups/{group}", fsm.GroupsWrite, "updateGroup", "Update a group",
				rest.HandleJSON(updateGroup)),
			rest.Delete("/v1/groups/{group}", fsm.GroupsWrite, "removeGroup",
				"Delete a group without members", rest.NoContent(removeGroup)),
		},
	}
}

func applyGroupCommand(c *rest.Call, cmd fsm.Command) (Group, error) {
	g, err := rest.ApplyAndGet(c, cmd, "group", groupTable)
	if err != nil {
		return Group{}, err
	}
	return rest.ShowTo(c, g, showGroup, redactGroup), nil
}

func getGroup(c *rest.Call) (Group, error) {
	if row := rest.FindRemote(c, "group", fsm.ServerGroup, model.ForeignGroup); row != nil {
		return showGroup(c.API, c.View, row), nil
	}

	g, err := rest.Find(c.View.Groups, "group", c.PathParam("group"))
	if err != nil {
		return Group{}, err
	}

	return rest.ShowTo(c, g, showGroup, redactGroup), nil
}

func createGroup(c *rest.Call, in *GroupInput) (Group, error) {
	return applyGroupCommand(c, &command.CreateGroup{
		ID:          pki.NewID(),
		Name:        in.Name,
		Description: in.Description,
		Rights:      toRights(in.Rights),
		Rank:        in.Rank,
		External:    in.External,
		Disabled:    in.Enabled != nil && !*in.Enabled,

		Claims:        fsm.ValueOf(in.Claims),
		RequireFactor: fsm.ValueOf(in.RequireFactor),
		Limit:         in.from(c, fsm.Limit{}),
	})
}

func updateGroup(c *rest.Call, in *GroupChange) (Group, error) {
	id, index, err := groupTarget(c)
	if err != nil {
		return Group{}, err
	}

	cmd := &command.UpdateGroup{
		ID:            id,
		IfIndex:       index,
		Name:          in.Name,
		Description:   in.Description,
		Rank:          in.Rank,
		External:      in.External,
		Enabled:       in.Enabled,
		Claims:        in.Claims,
		RequireFactor: in.RequireFactor,
	}

	if old, ok := c.View.Groups.Get(id); ok {
		cmd.Limit = in.from(c, old.Limit)
	}

	if in.Rights != nil {
		list := toRights(*in.Rights)
		cmd.Rights = &list
	}

	before := c.View
	out, err := applyGroupCommand(c, cmd)
	if err == nil {
		out.People = changesOnServers(c, before)
	}

	return out, err
}

func removeGroup(c *rest.Call) error {
	id, index, err := groupTarget(c)
	if err != nil {
		return err
	}

	_, err = c.Apply(&command.RemoveGroup{ID: id, IfIndex: index})
	if fsm.CodeOf(err) != fsm.Conflict {
		return err
	}

	g, ok := c.View.Groups.Get(id)
	if ok && countMembers(c.View, g) > 0 {
		return fsm.Errorf(fsm.Conflict, "%v; see bcm user list --group %s", err, advice.Quote(c.PathParam("group")))
	}

	return err
}

func groupTarget(c *rest.Call) (id string, index uint64, err error) {
	id, index, err = rest.ChangeTarget(c, c.View.Groups, "group", groupID)
	return id, index, cmp.Or(rest.ExplainRemote(c, fsm.ServerGroup, c.PathParam("group")), err)
}

func toRights(names []string) []fsm.Right {
	list := make([]fsm.Right, 0, len(names))
	for _, n := range names {
		list = append(list, fsm.Right(n))
	}
	return list
}
