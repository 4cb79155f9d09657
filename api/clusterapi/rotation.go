package clusterapi

import (
	"cmp"
	"slices"
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// CARotation is the state of the cluster's CA.
type CARotation struct {
	// none, trusting (nodes learn the new CA) or switched (it signs)
	Stage string `json:"stage"`

	// When the last step was taken; null if the CA has never changed
	Since *time.Time `json:"since"`

	// rotate, switch or finish
	NextStep string `json:"next_step"`

	// What the next step waits for
	Holdups []CAHoldup `json:"holdups"`

	// The certificates that nodes trust
	Roots []CARoot `json:"roots"`
}

// CAHoldup is a node that a step of a rotation would cut off.
type CAHoldup struct {
	// Name of the node; empty if an access list hides it
	Node string `json:"node"`

	Reason string `json:"reason"`

	// Whether the step can be forced in spite of it
	Forceable bool `json:"forceable"`
}

// CARoot is one certificate of the CA.
type CARoot struct {
	// SHA-256 of the certificate
	Fingerprint string `json:"fingerprint"`

	NotAfter time.Time `json:"not_after"`

	// Whether new certificates come from it
	Signs bool `json:"signs"`
}

// CARotationStep takes a step of a rotation.
type CARotationStep struct {
	// rotate, switch, finish, or abort, which goes back by one stage
	Step string `json:"step"`

	// Take the step although nodes other than managers would be cut off
	Force bool `json:"force,omitempty"`
}

// RotationArea defines the rotation of the CA.
func RotationArea() rest.Area {
	return rest.Area{
		rest.Get("/v1/ca/rotation", fsm.ClusterRead, "getCARotation", "Get the state of the CA's rotation",
			rest.Handle(getRotation)),
		rest.Post("/v1/ca/rotation", fsm.ClusterWrite, "rotateCA", "Take a step of the CA's rotation",
			rest.HandleJSON(rotateCA)),
	}
}

func getRotation(c *rest.Call) (CARotation, error) {
	r := c.View.Rotation()
	out := CARotation{
		Stage:    cmp.Or(string(r.Stage), "none"),
		Since:    model.TimeOrNil(r.StepAt),
		NextStep: string(r.NextStep()),
		Holdups:  []CAHoldup{},
		Roots:    []CARoot{},
	}

	for _, h := range append(c.View.Holdups(r.NextStep()), tunnelHoldups(c)...) {
		if c.Sees(h.Node) {
			out.Holdups = append(out.Holdups, CAHoldup{h.Node.Name, h.Reason, !h.Firm})
		} else if c.Access.Scope() == nil {
			out.Holdups = append(out.Holdups, CAHoldup{Reason: h.Reason, Forceable: !h.Firm})
		}
	}

	for i, root := range fsm.ParseCertificates(c.View.Setting(fsm.CACertificate)) { // the old one first
		fingerprint := pki.Pair{Leaf: root}.Fingerprint()
		out.Roots = append(out.Roots, CARoot{fingerprint, root.NotAfter, (i == 1) == (r.Stage == fsm.Switched)})
	}

	return out, nil
}

func rotateCA(c *rest.Call, in *CARotationStep) (CARotation, error) {
	cmd := &command.RotateCA{Step: fsm.RotationStep(in.Step), Force: in.Force}
	steps := []fsm.RotationStep{fsm.BeginRotation, fsm.SwitchRotation, fsm.FinishRotation, fsm.AbortRotation}
	if !slices.Contains(steps, cmd.Step) {
		return CARotation{}, fsm.NotOneOf("step", cmd.Step, steps)
	}

	if cmd.Step == fsm.FinishRotation && !cmd.Force {
		if err := checkTunnels(c); err != nil {
			return CARotation{}, err
		}
	}

	if cmd.Step == fsm.BeginRotation {
		ca, err := pki.NewCA(string(c.View.Setting(fsm.ClusterID)), c.Now())
		if err != nil {
			return CARotation{}, err
		}

		cmd.New = fsm.Root{PEM: ca.CertPEM(), Key: pki.Seal(c.Key, "setting/"+fsm.CAKey, ca.KeyPEM())}
	}

	if _, err := c.Apply(cmd); err != nil {
		return CARotation{}, err
	}

	return getRotation(c)
}
