package fsm

import (
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"slices"
	"strings"

	"bcm/fsm/table"
)

// A new CA can't be signed by the old one, so a rotation has stages. Nodes in neighbouring stages can connect.
//
//	stage      nodes trust   certificates come from
//	none       old           old
//	trusting   old, new      old
//	switched   old, new      new
//	none       new           new

// RotationSetting is the name of the setting that holds a [Rotation].
const RotationSetting = "ca.rotation"

// RotationStage is the stage of a rotation of the CA.
type RotationStage string

// The stages.
const (
	NotRotating RotationStage = ""
	Trusting    RotationStage = "trusting"
	Switched    RotationStage = "switched"
)

// RotationStep is a change of the stage.
type RotationStep string

// The steps.
const (
	BeginRotation  RotationStep = "rotate"
	SwitchRotation RotationStep = "switch"
	FinishRotation RotationStep = "finish"
	AbortRotation  RotationStep = "abort" // goes back by one stage
)

// Rotation is the state of the CA's rotations. The settings [CACertificate] and [CAKey] follow it.
type Rotation struct {
	Steps  int           `cbor:"steps"` // of all rotations so far
	StepAt table.Time    `cbor:"step_at"`
	Stage  RotationStage `cbor:"stage,omitempty"`
	Wanted Trust         `cbor:"wanted"`
	Old    Root          `cbor:"old,omitzero"`
	New    Root          `cbor:"new,omitzero"`

	Retired []Root `cbor:"retired,omitempty"` // without keys; they verify the signatures of earlier drills
}

// Root is one certificate of the CA.
type Root struct {
	PEM       []byte     `cbor:"pem"`
	Key       []byte     `cbor:"key,omitempty"` // sealed like [CAKey]
	RetiredAt table.Time `cbor:"retired_at,omitempty"`
}

// Rotation returns the state of the CA's rotations.
func (t *Tables) Rotation() Rotation {
	var r Rotation
	t.readSetting(RotationSetting, &r)
	return r
}

// NextStep returns the step that continues the rotation, or begins one.
func (r Rotation) NextStep() RotationStep {
	return map[RotationStage]RotationStep{
		NotRotating: BeginRotation, Trusting: SwitchRotation, Switched: FinishRotation,
	}[r.Stage]
}

// RootsAt returns the certificates of the CA that were trusted at a time, in PEM.
func (t *Tables) RootsAt(at table.Time) []byte {
	roots := slices.Clip(t.Setting(CACertificate))
	for _, r := range t.Rotation().Retired {
		if at <= r.RetiredAt {
			roots = append(roots, r.PEM...)
		}
	}

	return roots
}

// RootsHeader is the header with [Trust.Roots], which the API sends once the CA has changed.
const RootsHeader = "Bcm-Roots"

// Trust says where a node stands in a rotation. Roots are named by the ids of their keys.
type Trust struct {
	Roots  string `cbor:"roots"`  // that it trusts, separated by spaces
	Signer string `cbor:"signer"` // the root that has signed its certificate
}

// TrustOf returns the trust of a node with a bundle, in PEM, and a certificate.
func TrustOf(bundle []byte, own *x509.Certificate) Trust {
	return Trust{rootIDs(bundle), hex.EncodeToString(own.AuthorityKeyId)}
}

// WantedTrust returns the trust that all nodes should have. It is zero if the CA has never changed.
func (t *Tables) WantedTrust() Trust {
	return t.Rotation().Wanted
}

// TrustIn returns the trust of nodes with a bundle and a certificate of one root, both in PEM.
func TrustIn(bundle, signer []byte) Trust { return Trust{rootIDs(bundle), rootIDs(signer)} }

// ParseCertificates returns the certificates in PEM that can be read.
func ParseCertificates(text []byte) (all []*x509.Certificate) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, c)
		}
	}

	return all
}

func rootIDs(bundle []byte) string {
	var ids []string
	for _, c := range ParseCertificates(bundle) {
		ids = append(ids, hex.EncodeToString(c.SubjectKeyId))
	}

	return strings.Join(ids, " ")
}

// HasOtherSigner reports whether the cluster's CA has issued the certificate with another root than the
// wanted one.
func (c *Certificate) HasOtherSigner(wanted Trust) bool {
	if wanted.Signer == "" || c.Imported || c.Directory != "" {
		return false
	}

	chain := ParseCertificates(c.PEM)

	return len(chain) > 0 && hex.EncodeToString(chain[0].AuthorityKeyId) != wanted.Signer
}

// Holdup is a reason why a step of a rotation has to wait.
type Holdup struct {
	Node   *Node
	Reason string // continues the node's name
	Firm   bool   // the step can't be forced
}

// Holdups returns why a step can't be taken from the present stage without cutting a node off.
func (t *Tables) Holdups(step RotationStep) (all []Holdup) {
	stage, wanted := t.Rotation().Stage, t.WantedTrust()
	dropsRoot := step == FinishRotation || step == AbortRotation && stage == Trusting

	for n := range t.Nodes.All() {
		isManager := n.Has(RoleManager)
		reason := ""

		switch {
		case t.Servers.Has(n.ID): // it has no certificate of a node
		case step == BeginRotation && n.Predates(11):
			reason = "runs version " + n.Version + ", which can't follow a rotation; update it"
		case step == SwitchRotation && n.Trust.Roots != wanted.Roots && (n.Up() || isManager):
			reason = "doesn't trust the new CA yet"
		case dropsRoot && t.usesOtherSigner(n, wanted, step == FinishRotation):
			reason = "still has a certificate of the other CA"
			if !n.Up() && !isManager {
				reason = "is " + string(n.Status) + ", and would have to join again"
			}
		}

		if reason != "" {
			all = append(all, Holdup{n, reason, isManager})
		}

		target, err := t.CertificateTarget(n.ID)
		if err != nil || !dropsRoot {
			continue
		}

		for _, port := range target.Ports() {
			c, ok := t.Certificates.Get(port.KeyPair().Certificate)
			if ok && c.HasOtherSigner(wanted) {
				all = append(all, Holdup{Node: n, Reason: whyOtherSigner(n)})
				break
			}
		}
	}

	return all
}

// usesOtherSigner reports whether a node may need the root that doesn't sign. A node that has never reported
// its trust has the old one.
func (t *Tables) usesOtherSigner(n *Node, wanted Trust, signerIsNew bool) bool {
	c, ok := t.Certificates.Get(n.Certificate)
	reportsOther := n.Trust.Signer != wanted.Signer && (n.Trust.Signer != "" || signerIsNew)

	return reportsOther || ok && c.HasOtherSigner(wanted)
}

// whyOtherSigner returns the holdup for an HTTPS certificate that the rotation has not replaced yet.
func whyOtherSigner(n *Node) string {
	const reason = "still serves HTTPS with a certificate of the other CA"
	if n.Status == Disabled || n.Mode == Maintenance {
		return reason + ", and gets a new one when it is enabled and active"
	}

	return reason
}
