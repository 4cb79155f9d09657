package client

import (
	"bcm/fsm"
	"bcm/pki"
)

// Door is the former name of [AgentClient].
//
// Deprecated: Use [AgentClient].
type Door = AgentClient

// NewDoor is the former name of [NewAgentClient].
//
// Deprecated: Use [NewAgentClient].
func NewDoor(identity *pki.Holder, managers []fsm.Peer, learned func([]fsm.Peer)) *AgentClient {
	return NewAgentClient(identity, managers, learned)
}

// Introduced is the former name of [ManagerAddress].
//
// Deprecated: Use [ManagerAddress].
type Introduced = ManagerAddress

// ErrJoinWords is the former name of [ErrInvalidJoinArgument].
//
// Deprecated: Use [ErrInvalidJoinArgument].
var ErrJoinWords = ErrInvalidJoinArgument
