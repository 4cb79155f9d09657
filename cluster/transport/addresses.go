package transport

import (
	"sync"
	"time"

	"bcm/fsm"
)

// MemberAddress is the address that a manager has reported for itself.
type MemberAddress struct {
	Member string `cbor:"member"` // host and port at which other managers connect to it
	Since  int64  `cbor:"since"`  // milliseconds by the manager's clock; the latest address wins
}

// AddressExchange is the message with which two managers exchange addresses.
type AddressExchange struct {
	Sender MemberAddress            `cbor:"here"`
	Others map[string]MemberAddress `cbor:"known,omitempty"` // addresses of the other managers, by id
}

// AddressBook stores the addresses of managers: those that they have reported, and those at
// which they have answered.
type AddressBook struct {
	self string
	own  MemberAddress

	mu       sync.Mutex
	reported map[string]MemberAddress
	reached  map[string]string // the address at which a manager answered last
}

// NewAddressBook returns the book of the member with an id and an address. known are the addresses
// of the other managers when the member last stopped.
func NewAddressBook(id, address string, known []fsm.Peer) *AddressBook {
	b := &AddressBook{
		self:     id,
		own:      MemberAddress{address, time.Now().UnixMilli()},
		reported: map[string]MemberAddress{},
		reached:  map[string]string{},
	}

	for _, m := range known {
		b.reported[m.ID] = MemberAddress{Member: m.Address}
	}

	return b
}

// SetReached records the address at which a manager has answered.
func (b *AddressBook) SetReached(id, address string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reached[id] = address
}

// Merge adds the addresses from another manager's message. A manager's own address always
// replaces the one that is known.
func (b *AddressBook) Merge(from string, m AddressExchange) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for id, p := range m.Others {
		if id != b.self && p.Since > b.reported[id].Since {
			b.reported[id] = p
		}
	}

	b.reported[from] = m.Sender
}

// Message returns the known addresses, to send them to another manager.
func (b *AddressBook) Message() AddressExchange {
	b.mu.Lock()
	defer b.mu.Unlock()

	m := AddressExchange{Sender: b.own, Others: make(map[string]MemberAddress, len(b.reported))}
	for id, p := range b.reported {
		m.Others[id] = p
	}

	return m
}

// Candidates returns the possible addresses of a manager, the most likely one first. They may be
// "".
func (b *AddressBook) Candidates(id string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return []string{b.reached[id], b.reported[id].Member}
}

// Others returns the ids of the other managers: those in the state or, while that is empty,
// those with a reported address.
func (b *AddressBook) Others(v *fsm.View) map[string]bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	ids := make(map[string]bool)
	for m := range v.Nodes.By("role", fsm.RoleManager) {
		ids[m.ID] = true
	}

	if len(ids) == 0 { // no state yet
		for id := range b.reported {
			ids[id] = true
		}
	}

	delete(ids, b.self)
	return ids
}
