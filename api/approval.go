package api

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"time"

	"bcm/api/listing"
	"bcm/api/naming"
	"bcm/cluster/pki"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// Approval is a destructive change that needs the approval of a second user.
type Approval struct {
	Meta
	By        string        `json:"by" doc:"Who requested the change, such as user:ada"`
	Action    string        `json:"action" doc:"The requested action, such as task.update"`
	Object    naming.Object `json:"object" doc:"The object to change"`
	Reason    string        `json:"reason" doc:"What would be lost"`
	Status    string        `json:"status" doc:"pending, granted, denied or expired"`
	ExpiresAt time.Time     `json:"expires_at" doc:"When the request expires"`
	DecidedBy string        `json:"decided_by" doc:"Who granted or denied the change"`
	DecidedAt *time.Time    `json:"decided_at"`
}

// approvalHeader is the header of a 202 response that names the pending approval.
const approvalHeader = "Bcm-Approval"

// waitsFor is the response to a change that needs the approval of a second user. It is an
// error for huma, so that every handler can return it.
type waitsFor struct{ Approval }

// Error returns the reason why the change needs approval.
func (w *waitsFor) Error() string { return w.Reason + "; another user must grant that" }

// GetStatus returns the HTTP status for huma.
func (w *waitsFor) GetStatus() int { return http.StatusAccepted }

// askApproval puts a change on hold until a second user approves it. A request that is retried
// with the same id returns the approval that it created.
func (c *call) askApproval(cmd fsm.Command) error {
	id := pki.NewID()
	if c.chosen() {
		sum := sha256.Sum256([]byte(c.user.ID + "\x00" + c.requestID()))
		id = hex.EncodeToString(sum[:16])
	}
	ask, err := machine.NewApproval(id, cmd)
	if err != nil {
		return err
	}
	result, err := c.applyBy(c.ctx(), "user:"+c.user.Name, ask)
	if err != nil {
		return err
	}
	row, err := made(c.view.Approvals, "approval", result.ID)
	if err != nil {
		return err
	}
	return &waitsFor{showApproval(c.API, c.view, row)}
}

func approvalTable(v *fsm.View) fsm.Table[access.Approval] { return v.Approvals }
func approvalMeta(a *access.Approval) *fsm.Meta            { return &a.Meta }

func showApproval(api *API, _ *fsm.View, a *access.Approval) Approval {
	return Approval{Meta: metaOf(&a.Meta), By: a.By, Action: a.Kind, Object: naming.ObjectOf(a.Object.Noun, a.Object.ID, a.Object.Name),
		Reason: a.Reason, Status: string(a.At(fsm.At(api.Now()))), ExpiresAt: a.ExpiresAt.Time(),
		DecidedBy: a.DecidedBy, DecidedAt: moment(a.DecidedAt)}
}

func decisions() []access.Decision {
	return []access.Decision{access.Pending, access.Granted, access.Refused, access.Expired}
}

// approvalNoun defines approval requests.
func approvalNoun(now func() time.Time) noun[access.Approval, Approval] {
	return noun[access.Approval, Approval]{
		name: "approvals", right: access.DataRead, id: "listApprovals", says: "List approval requests", streams: true,
		table: approvalTable,
		meta:  approvalMeta,
		show:  showApproval,
		sort:  "-created_at",
		filters: []listing.Filter[access.Approval]{
			{Name: "status", Says: "Status of the request", Known: words(decisions()),
				Has: func(a *access.Approval, key string) bool { return string(a.At(fsm.At(now()))) == key }},
			{Name: "by", Says: "Requester, such as user:ada", Has: func(a *access.Approval, key string) bool { return a.By == key }},
		},
		orders: []listing.Order[access.Approval]{
			listing.ByCreation(table.CreatedIndex, approvalMeta),
			listing.ByChange(approvalMeta),
			listing.ByName("by", func(a *access.Approval) string { return a.By }),
			listing.ByName("action", func(a *access.Approval) string { return a.Kind }),
			listing.ByNumber("status", func(a *access.Approval) int64 { return severity(decisions(), a.At(fsm.At(now()))) }),
			listing.ByTime("expires_at", "", func(a *access.Approval) fsm.Time { return a.ExpiresAt }),
		},
		routes: []route{
			get("/v1/approvals/{approval}", access.DataRead, "getApproval", "Get an approval request", read(getApproval)),
			post("/v1/approvals/{approval}/grant", access.Self, "grantApproval", "Grant a change requested by another user; needs the right to make the change", read(decideApproval(grantApproval))),
			post("/v1/approvals/{approval}/deny", access.Self, "denyApproval", "Deny a requested change", read(decideApproval(denyApproval))),
		},
	}
}

func getApproval(c *call) (Approval, error) {
	a, err := seen(c, c.view.Approvals, "approval")
	if err != nil {
		return Approval{}, err
	}
	return showApproval(c.API, c.view, a), nil
}

// decideApproval returns a handler that grants or denies an approval, depending on the
// command.
func decideApproval(decide func(id string) fsm.Command) func(c *call) (Approval, error) {
	return func(c *call) (Approval, error) {
		a, err := seen(c, c.view.Approvals, "approval")
		if err != nil {
			return Approval{}, err
		}
		if a, err = applied(c, decide(a.ID), "approval", approvalTable); err != nil {
			return Approval{}, err
		}
		return showApproval(c.API, c.view, a), nil
	}
}

func grantApproval(id string) fsm.Command { return &machine.GrantApproval{ID: id} }
func denyApproval(id string) fsm.Command  { return &machine.DenyApproval{ID: id} }
