package clusterapi

import (
	"cmp"
	"time"

	"bcm/api/hiding"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Event is an entry of the audit trail.
type Event struct {
	rest.Meta

	// Author of the action: user:NAME, node:ID, plan:NAME for an automatic action of the leader, or
	// system:WHAT
	By string `json:"by"`

	// Same as by, but with a node's name instead of its id, and with the user of a login
	Actor string `json:"actor"`

	// Name of the action, such as user.create
	Action string `json:"action"`

	// The affected object
	Object model.Object `json:"object"`

	// ok, or an error code
	Result string `json:"result"`

	Detail string `json:"detail"`

	// Id of the request
	Request string `json:"request_id"`

	// Id of the session or the API token of the request
	Token string `json:"token,omitempty"`

	// Name of the user who has created that token, if it is another one
	TokenCreator string `json:"token_creator,omitempty"`

	// Network address from which the request came
	Address string `json:"address,omitempty"`
}

// Verified is the result of verifying the audit trail.
type Verified struct {
	Intact bool `json:"intact"`

	// Number of checked entries
	Events int `json:"events"`

	// Id of the first entry that does not match its predecessor
	Broken *string `json:"broken"`
}

// AuditReach says how far back the audit trail goes.
type AuditReach struct {
	// Actions of users, and of administrators on a manager
	People TrailReach `json:"people"`

	// Actions of nodes, and automatic actions of the leader
	Grid TrailReach `json:"grid"`
}

// TrailReach says how far back a part of the audit trail goes.
type TrailReach struct {
	// Time of the oldest entry; null if there is none
	Since *time.Time `json:"since"`

	// Whether the trail is full, so that each new entry replaces the oldest
	Full bool `json:"full"`
}

// resultOK is the result of an action that succeeded.
const resultOK = "ok"

func eventMeta(e *fsm.Event) *table.Meta { return &e.Meta }

func showEvent(_ *rest.API, v *fsm.View, e *fsm.Event) Event {
	return Event{
		Meta:    rest.MetaOf(&e.Meta),
		By:      e.By,
		Actor:   rest.Actor(v, actorOf(e)),
		Action:  e.Action,
		Object:  model.ObjectOf(e.Object.Noun, e.Object.ID, e.Object.Name),
		Result:  resultOf(e),
		Detail:  e.Detail,
		Request: e.Request,

		Token:        e.Caller.Token,
		TokenCreator: e.Caller.Creator,
		Address:      e.Caller.Address,
	}
}

// actorOf returns who has acted. The system makes a session, but the user has logged in.
func actorOf(e *fsm.Event) string {
	if e.Action == fsm.LoginAction && e.Result == "" {
		return "user:" + e.Object.Name
	}

	return e.By
}

// isBy also takes the refused logins under a user's name.
func isBy(e *fsm.Event, actor string) bool {
	isRefusedLogin := e.Action == fsm.RefusedLoginAction && actor == "user:"+e.Object.Name
	return actor == e.By || actor == actorOf(e) || isRefusedLogin
}

func hideCommandsInEvent(f *hiding.Filter, e *fsm.Event) bool {
	whole := e.Detail
	e.Detail = f.DetailOf(e)

	return e.Detail != whole
}

// redactEvent hides commands, and keeps a user who is limited to some clients from learning how others have connected.
func redactEvent(c *rest.Call, e *fsm.Event, shown *Event) {
	shown.Detail = c.Filter().DetailOf(e)
	if c.Access.Scope() != nil && e.By != "user:"+c.User.Name {
		shown.Token = ""
		shown.TokenCreator = ""
		shown.Address = ""
	}
}

func resultOf(e *fsm.Event) string { return cmp.Or(string(e.Outcome()), resultOK) }

// EventNoun defines events of the audit trail.
func EventNoun() rest.Noun[fsm.Event, Event] {
	equals := func(name, summary string, field func(e *fsm.Event) string) listing.Filter[fsm.Event] {
		return listing.Filter[fsm.Event]{
			Name:    name,
			Summary: summary,
			Has:     func(e *fsm.Event, key string) bool { return field(e) == key },
		}
	}

	return rest.Noun[fsm.Event, Event]{
		Name:         "events",
		Right:        fsm.EventsRead,
		OperationID:  "listEvents",
		Summary:      "List audit events",
		HasTopic:     true,
		Table:        func(v *fsm.View) table.Table[fsm.Event] { return v.Events },
		Meta:         eventMeta,
		Show:         showEvent,
		Redact:       redactEvent,
		HideCommands: hideCommandsInEvent,
		DefaultSort:  "-created_at",
		Filters: []listing.Filter[fsm.Event]{
			listing.Bool("routine", "Only the events of routine runs of frequent tasks, or only the others",
				func(e *fsm.Event) bool { return e.Trail == fsm.RoutineTrail }),
			{Name: "by", Summary: "Author of the change, such as user:ada; a user's logins are included", Has: isBy},
			equals("action", "Action, such as user.create", func(e *fsm.Event) string { return e.Action }),
			equals("kind", "Kind of object, such as users", func(e *fsm.Event) string { return e.Object.Noun }),
			{
				Name:    "object",
				Summary: "Id of the object",
				Index:   "object",
				Has:     func(e *fsm.Event, key string) bool { return e.Object.ID == key },
			},
			{
				Name:          "result",
				Summary:       "ok or an error code",
				AllowedValues: resultCodes(),
				Has:           func(e *fsm.Event, key string) bool { return resultOf(e) == key },
			},
			listing.Since("from", "Only events at or after this time", func(e *fsm.Event) table.Time {
				return e.CreatedAt
			}),
			listing.Before("to", "Only events before this time", func(e *fsm.Event) table.Time { return e.CreatedAt }),
		},
		Orders: []listing.Order[fsm.Event]{
			{
				Name:  "created_at",
				Index: table.ChangedIndex, // events never change, so their index has the order of creation
				Key:   func(_ *fsm.View, e *fsm.Event) string { return table.TimeKey(table.Time(e.Index)) },
			},
			listing.ByName("by", actorOf),
			listing.ByName("action", func(e *fsm.Event) string { return e.Action }),
		},
		MatchRelated: func(v *fsm.View, q string) func(e *fsm.Event) bool {
			nodes := model.NodesLike(v, q)
			return func(e *fsm.Event) bool {
				id, ok := rest.CutActorKind(e.By, "node")
				return ok && nodes[id]
			}
		},
		Routes: []rest.Route{
			rest.Get("/v1/events/{event}", fsm.EventsRead, "getEvent", "Get an audit event", rest.Handle(getEvent)),
			rest.Get("/v1/events/verify", fsm.EventsRead, "verifyEvents",
				"Verify the integrity of the audit trail", rest.Handle(verifyEvents)),
			rest.Get("/v1/events/reach", fsm.EventsRead, "getAuditReach",
				"Get the time range of the audit trail", rest.Handle(auditReach)),
		},
	}
}

func resultCodes() []string {
	return append(
		[]string{resultOK},
		rest.Strings([]fsm.Code{fsm.Invalid, fsm.NotFound, fsm.Conflict, fsm.Precondition, fsm.Denied,
			fsm.Unauthorized, fsm.Mismatch, fsm.Exhausted, fsm.Internal})...,
	)
}

// NodeEventNoun defines the list of events that a node caused or that affected it.
func NodeEventNoun() rest.Noun[fsm.Event, Event] {
	n := EventNoun()
	n.Name = "nodes/{node}/events"
	n.OperationID = "listNodeEvents"
	n.Summary = "List the audit events of a node"
	n.HasTopic, n.Routes = false, nil

	n.Scope = func(c *rest.Call) ([]listing.Condition[fsm.Event], error) {
		node, err := rest.Find(c.View.Nodes, "node", c.PathParam("node"))
		if err != nil {
			return nil, err
		}

		return listing.FixedCondition(listing.Filter[fsm.Event]{Has: func(e *fsm.Event, id string) bool {
			return e.Object.ID == id || e.By == "node:"+id
		}}, node.ID), nil
	}

	return n
}

func getEvent(c *rest.Call) (Event, error) {
	e, err := rest.FindVisible(c, c.View.Events, "event")
	if err != nil {
		return Event{}, err
	}
	return rest.ShowTo(c, e, showEvent, redactEvent), nil
}

func verifyEvents(c *rest.Call) (Verified, error) {
	rows, broken := c.View.VerifyChain()
	return Verified{
		Intact: broken == "",
		Events: rows,
		Broken: rest.NullIfEmpty(broken),
	}, nil
}

func auditReach(c *rest.Call) (AuditReach, error) {
	people, grid := c.View.AuditReach()
	show := func(r fsm.TrailReach) TrailReach { return TrailReach{model.TimeOrNil(r.Since), r.Full} }
	return AuditReach{show(people), show(grid)}, nil
}
