package httpscert

import (
	"context"
	"fmt"

	"bcm/agent"
	"bcm/fsm"
)

// Role installs HTTPS certificates on a manager.
type Role struct{ selector *Selector }

var _ agent.Role = (*Role)(nil)

// NewRole returns the role for a Selector.
func NewRole(f *Selector) *Role { return &Role{f} }

// Name returns the role's name.
func (r *Role) Name() string { return fsm.RoleManager }

// Do installs a certificate.
func (r *Role) Do(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error) {
	if o.Kind != fsm.CertifyOrder || o.Pair == nil || len(o.Servers) > 0 {
		return fsm.Outcome{}, fmt.Errorf(
			"the role of a manager does not support orders of kind %q, or the order is incomplete",
			o.Kind)
	}

	return fsm.Outcome{}, r.selector.Install(ctx, o.Pair, progress)
}
