package fsm

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"bcm/fsm/table"
)

// StepKind is what a step does.
type StepKind string

// The kinds of steps.
const (
	CreateStep  StepKind = "create"
	ChangeStep  StepKind = "change"
	DisableStep StepKind = "disable"
	RemoveStep  StepKind = "remove"
)

// Step is one change that brings a server closer to what the cluster wants.
type Step struct {
	Do     StepKind   `cbor:"do"`
	Kind   RemoteKind `cbor:"kind"`
	Name   string     `cbor:"name"`
	Remote string     `cbor:"remote,omitempty"` // its id on the server
	Facts  Facts      `cbor:"facts,omitzero"`   // what is wanted
	Was    *Facts     `cbor:"was,omitempty"`    // what the server has; nil when it lacks the object
	Fields []string   `cbor:"fields,omitempty"` // the facts that differ
	User   string     `cbor:"user,omitempty"`   // id of the user or credential whose secret belongs to the step
	Sealed []byte     `cbor:"sealed,omitempty"` // the secret, sealed for [Step.Place]
	Secret string     `cbor:"secret,omitempty"` // decrypted by the manager that sends the order; never written to disk

	Version uint64 `cbor:"version,omitempty"` // of a credential's secret
	Wish    uint64 `cbor:"wish,omitempty"`    // identifies the step, see [Step.Identify]
	Refused bool   `cbor:"refused,omitempty"` // the server has rejected it, and the cluster still wants the same

	Object  string     `cbor:"object,omitempty" since:"15"` // see [Pairing.Object]
	NewName string     `cbor:"new_name,omitempty" since:"15"`
	Held    HoldReason `cbor:"held,omitempty" since:"15"`
	// IDs has the server's ids of the users and groups in Facts, by [Subject], so that no namesake takes their place.
	IDs map[string]string `cbor:"ids,omitempty" since:"15"`
	// ResetPassword gives the account a random password before anything else changes.
	ResetPassword bool `cbor:"reset_password,omitempty" since:"15"`

	Gains       []string `cbor:"-"` // the facts by which somebody may gain access
	Awaits      []string `cbor:"-"` // ids of the users for whose passwords a gain waits
	Ordered     bool     `cbor:"-"` // it is certainly a change of the cluster, and no drift
	WantedSince uint64   `cbor:"-"` // index of the last change to the cluster's object
}

// Identify sets Wish to a hash of what the cluster wants. It does not change with the server's
// object.
func (s *Step) Identify() {
	wanted := Step{
		Do:      s.Do,
		Kind:    s.Kind,
		Name:    s.Name,
		Facts:   s.Facts,
		User:    s.User,
		Sealed:  s.Sealed,
		Version: s.Version,
		NewName: s.NewName,
		Held:    s.Held,
	}
	if s.Do == DisableStep { // the other facts are the server's own
		wanted.Facts = Facts{}
	}

	sum := sha256.Sum256(table.MustEncode(&wanted))
	s.Wish = binary.BigEndian.Uint64(sum[:])
}

// Place returns the context that the secret of the step is sealed for.
func (s *Step) Place() string {
	if s.Kind == ServerCredential {
		return "credential/" + s.User
	}
	return "secret/" + s.User
}

// SummariseSteps describes the first steps and counts the others. Of an access list, it only gives
// the kind of object, because the reader may not be allowed to see the object.
func SummariseSteps(steps []Step) string {
	const maxListed = 8
	var all []string
	for _, s := range steps[:min(len(steps), maxListed)] {
		name := s.Name
		if s.Kind == ServerACL {
			name, _, _ = strings.Cut(name, "/")
		}

		description := string(s.Do) + " " + string(s.Kind) + " " + name
		if s.Do == ChangeStep {
			description += " (" + strings.Join(s.Fields, ", ") + ")"
		}

		all = append(all, description)
	}

	if more := len(steps) - maxListed; more > 0 {
		all = append(all, fmt.Sprintf("%d more", more))
	}

	return strings.Join(all, ", ")
}

// Adoptable reports whether the cluster can take over the difference that the step would
// undo. A disabled external group is left to a person, because the cluster has no such
// state.
func (s *Step) Adoptable() bool {
	return s.Do == ChangeStep && (s.Kind == ServerUser || s.Kind == ServerExternal && s.Was.Enabled)
}

// MaxDrift bounds how many differences are stored for a server.
const MaxDrift = 5000

// Drift returns the part of steps that is stored while a person has to decide about them:
// the object, and what differs.
func Drift(steps []Step) []Step {
	drift := make([]Step, min(len(steps), MaxDrift))
	for i := range drift {
		drift[i] = Step{
			Do:     steps[i].Do,
			Kind:   steps[i].Kind,
			Name:   steps[i].Name,
			Fields: steps[i].Fields,
			Wish:   steps[i].Wish,
		}
		if steps[i].Object != "" || steps[i].Held != "" {
			drift[i].Object, drift[i].Held = steps[i].Object, steps[i].Held
			drift[i].Facts = steps[i].Facts
		}
	}

	return drift
}

// SameDrift reports whether two lists contain the same differences.
func SameDrift(a, b []Step) bool {
	return slices.EqualFunc(a, b, func(a, b Step) bool { return a.Wish == b.Wish && slices.Equal(a.Fields, b.Fields) })
}

// StepHashes returns the sorted hashes that identify the steps; see [Step.Identify].
func StepHashes(steps []Step) (all []uint64) {
	for i := range steps {
		all = append(all, steps[i].Wish)
	}
	slices.Sort(all)
	return all
}

// ContainsHash reports whether a result of [StepHashes] contains a hash.
func ContainsHash(hashes []uint64, wanted uint64) bool {
	_, among := slices.BinarySearch(hashes, wanted)
	return among
}

// WithoutSteps returns the steps that are not among others.
func WithoutSteps(steps, others []Step) []Step {
	wishes := StepHashes(others)
	return slices.DeleteFunc(slices.Clone(steps), func(s Step) bool { return ContainsHash(wishes, s.Wish) })
}
