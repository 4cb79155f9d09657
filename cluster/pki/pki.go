package pki

import "bcm/pki"

// The types that api/client uses.
type (
	// Holder is [pki.Holder].
	Holder = pki.Holder
	// Identity is [pki.Identity].
	Identity = pki.Identity
	// Kind is [pki.Kind].
	Kind = pki.Kind
	// Token is [pki.Token].
	Token = pki.Token
)

// The values of [Kind].
const (
	Agent   = pki.Agent
	Manager = pki.Manager
)

// The functions that make the arguments for joining a grid.
var (
	NewCSR     = pki.NewCSR
	NewID      = pki.NewID
	NewKey     = pki.NewKey
	NewToken   = pki.NewToken
	ParseToken = pki.ParseToken
)
