package accessapi

import (
	"time"

	"bcm/api/listing"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

func approvalTable(v *fsm.View) table.Table[fsm.Approval] { return v.Approvals }
func approvalMeta(a *fsm.Approval) *table.Meta            { return &a.Meta }

func approvalStatuses() []fsm.ApprovalDecision {
	return []fsm.ApprovalDecision{fsm.ApprovalPending, fsm.ApprovalGranted, fsm.ApprovalRefused, fsm.ApprovalExpired}
}

// ApprovalNoun defines approval requests.
func ApprovalNoun(now func() time.Time) rest.Noun[fsm.Approval, rest.Approval] {
	return rest.Noun[fsm.Approval, rest.Approval]{
		Name:        "approvals",
		Right:       fsm.DataRead,
		OperationID: "listApprovals",
		Summary:     "List approval requests",
		HasTopic:    true,
		Table:       approvalTable,
		Meta:        approvalMeta,
		Show:        rest.ShowApproval,
		Redact:      rest.RedactApproval,
		ForCaller:   rest.AddObstacles,
		DefaultSort: "-created_at",
		Filters: []listing.Filter[fsm.Approval]{
			{
				Name:          "status",
				Summary:       "Status of the request",
				AllowedValues: rest.Strings(approvalStatuses()),
				Has: func(a *fsm.Approval, key string) bool {
					return string(a.StatusAt(table.At(now()))) == key
				},
			},
			{
				Name:    "by",
				Summary: "Requester, such as user:ada",
				Has:     func(a *fsm.Approval, key string) bool { return a.By == key },
			},
		},
		Orders: []listing.Order[fsm.Approval]{
			listing.ByCreation(table.CreatedIndex, approvalMeta),
			listing.ByChange(approvalMeta),
			listing.ByName("by", func(a *fsm.Approval) string { return a.By }),
			listing.ByName("action", func(a *fsm.Approval) string { return a.Kind }),
			listing.ByNumber("status", func(a *fsm.Approval) int64 {
				return rest.SeverityRank(approvalStatuses(), a.StatusAt(table.At(now())))
			}),
			listing.ByTime("expires_at", "", func(a *fsm.Approval) table.Time { return a.ExpiresAt }),
		},
		Routes: []rest.Route{
			rest.Get("/v1/approvals/{approval}", fsm.DataRead, "getApproval",
				"Get an approval request", rest.Handle(getApproval)),
			rest.Post("/v1/approvals/{approval}/grant", fsm.SelfRight, "grantApproval",
				"Grant a change requested by another user; needs the right to make the change",
				rest.Handle(decideApproval(grantApproval))),
			rest.Post("/v1/approvals/{approval}/deny", fsm.SelfRight, "denyApproval",
				"Deny a requested change", rest.Handle(decideApproval(denyApproval))),
		},
	}
}

func getApproval(c *rest.Call) (rest.Approval, error) {
	a, err := rest.FindVisible(c, c.View.Approvals, "approval")
	if err != nil {
		return rest.Approval{}, err
	}

	shown := c.ShowApproval(a)
	rest.AddObstacles(c, a, &shown)

	return shown, nil
}

// decideApproval returns a handler that grants or denies an approval, depending on the
// command.
func decideApproval(decide func(id string) fsm.Command) func(c *rest.Call) (rest.Approval, error) {
	return func(c *rest.Call) (rest.Approval, error) {
		a, err := rest.FindVisible(c, c.View.Approvals, "approval")
		if err != nil {
			return rest.Approval{}, err
		}

		before := c.View
		if a, err = rest.ApplyAndGet(c, decide(a.ID), "approval", approvalTable); err != nil {
			return rest.Approval{}, err
		}

		decided := c.ShowApproval(a)
		if a.Status == fsm.ApprovalGranted {
			decided.Deletes = c.DeletionsByGrant(before, a)
		}

		return decided, nil
	}
}

func grantApproval(id string) fsm.Command { return &machine.GrantApproval{ID: id} }
func denyApproval(id string) fsm.Command  { return &machine.DenyApproval{ID: id} }
