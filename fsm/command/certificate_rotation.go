package command

import (
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// RotateCA takes one step of a rotation of the CA.
type RotateCA struct {
	Step  fsm.RotationStep `cbor:"step"`
	New   fsm.Root         `cbor:"new,omitzero"` // of the first step
	Force bool             `cbor:"force,omitempty"`
}

// Apply refuses a step that would cut a node off.
func (c *RotateCA) Apply(tx *fsm.Tx) (string, error) {
	r := tx.Rotation()
	switch {
	case c.Step == fsm.AbortRotation && r.Stage == fsm.NotRotating:
		return "", fsm.Errorf(fsm.Conflict, "the CA is not being rotated, so there is nothing to abort")
	case c.Step != fsm.AbortRotation && c.Step != r.NextStep():
		return "", fsm.Errorf(fsm.Conflict, "the next step is %s, not %s; see bcm operator ca status",
			r.NextStep(), c.Step)
	case c.Step == fsm.BeginRotation && (len(c.New.PEM) == 0 || len(c.New.Key) == 0):
		return "", fsm.InvalidField("new", "needs a certificate and a key")
	}

	if err := c.checkHoldups(tx); err != nil {
		return "", err
	}

	tx.SetClusterObject()
	tx.Detail = string(c.Step)

	switch {
	case c.Step == fsm.BeginRotation:
		r.Stage, r.New = fsm.Trusting, c.New
		r.Old = fsm.Root{PEM: tx.Setting(fsm.CACertificate), Key: tx.Setting(fsm.CAKey)}
		putAuthority(tx, &r, slices.Concat(r.Old.PEM, r.New.PEM), r.Old)
	case c.Step == fsm.SwitchRotation:
		r.Stage = fsm.Switched
		putAuthority(tx, &r, tx.Setting(fsm.CACertificate), r.New)
	case c.Step == fsm.FinishRotation:
		endRotation(tx, &r, r.New, r.Old)
	case r.Stage == fsm.Switched:
		r.Stage = fsm.Trusting
		putAuthority(tx, &r, tx.Setting(fsm.CACertificate), r.Old)
	default:
		endRotation(tx, &r, r.Old, r.New)
	}

	r.Steps, r.StepAt = r.Steps+1, tx.At
	putSetting(tx, fsm.RotationSetting, table.MustEncode(r))
	requestStateCopy(tx)

	return tx.Object.ID, nil
}

// requestStateCopy makes a copy due at once: nodes refuse a manager whose state is two steps behind.
func requestStateCopy(tx *fsm.Tx) {
	s := tx.StateCopies()
	if s.Key != nil && !tx.ReplaysBefore(14) {
		s.Copying = fsm.StateCopyAttempts{Wanted: true}
		putStateCopies(tx, &s)
	}
}

// lacksRotationStep reports whether a step was taken while a copy was being made.
func lacksRotationStep(tx *fsm.Tx, c *fsm.StateCopy) bool {
	step, ok := tx.Settings.Get(fsm.RotationSetting)
	return ok && step.Index > c.Index && !tx.ReplaysBefore(14)
}

// maxNamedHoldups bounds the nodes that a refusal names.
const maxNamedHoldups = 5

func (c *RotateCA) checkHoldups(tx *fsm.Tx) error {
	var reasons []string
	advice := "wait, or force the step"
	for _, h := range tx.Holdups(c.Step) {
		if h.Firm {
			advice = "wait, or remove a manager that won't come back"
		}
		if h.Firm || !c.Force {
			reasons = append(reasons, "node "+h.Node.Name+" "+h.Reason)
		}
	}

	if len(reasons) == 0 {
		return nil
	}
	if more := len(reasons) - maxNamedHoldups; more > 0 {
		reasons = append(reasons[:maxNamedHoldups], "bcm operator ca status has "+fsm.Plural(more, "further reason"))
	}

	return fsm.Errorf(fsm.Conflict, "it is too early to %s: %s; %s", c.Step, strings.Join(reasons, "; "), advice)
}

func endRotation(tx *fsm.Tx, r *fsm.Rotation, kept, dropped fsm.Root) {
	r.Stage = fsm.NotRotating
	r.Old = fsm.Root{}
	r.New = fsm.Root{}
	r.Retired = append(r.Retired, fsm.Root{PEM: dropped.PEM, RetiredAt: tx.At})
	putAuthority(tx, r, kept.PEM, kept)
}

// putAuthority sets the roots that nodes trust, and the one that signs. Join tokens name the roots, so those
// for other roots can't work any more. Lasting ones name a key of their own.
func putAuthority(tx *fsm.Tx, r *fsm.Rotation, bundle []byte, signer fsm.Root) {
	if !slices.Equal(bundle, tx.Setting(fsm.CACertificate)) {
		revokeTokens(tx, tx.Tokens.By("kind", string(fsm.JoinToken)), func(t *fsm.Token) bool {
			return isUsable(t) && !t.IsLasting()
		})
	}

	putSetting(tx, fsm.CACertificate, bundle)
	putSetting(tx, fsm.CAKey, signer.Key)
	r.Wanted = fsm.TrustIn(bundle, signer.PEM)
}

func putSetting(tx *fsm.Tx, name string, value []byte) {
	fsm.Put(tx, tx.Settings, &fsm.Setting{ID: name, Value: value})
}
