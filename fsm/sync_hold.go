package fsm

// HoldReason is the reason why a [Step] waits for a person under every drift policy.
type HoldReason string

// The reasons; [HoldReason.Explain] describes them.
const (
	HeldUnpaired   HoldReason = "unlinked"
	HeldNameTaken  HoldReason = "name-taken"
	HeldTakeOver   HoldReason = "take-over"
	HeldDisabled   HoldReason = "disabled"
	HeldDenial     HoldReason = "denial"
	HeldLimited    HoldReason = "limited"
	HeldEntries    HoldReason = "entries"
	HeldUnreadable HoldReason = "unreadable"
	HeldUnseen     HoldReason = "unseen"
	HeldDoubt      HoldReason = "doubt"
	HeldPassword   HoldReason = "password"
	HeldRenamed    HoldReason = "renamed"
	HeldUpgrade    HoldReason = "upgrade"
)

var holdTexts = map[HoldReason]string{
	HeldUnpaired:   "the server has its own under this name, and it is not linked",
	HeldNameTaken:  "another object on the server has the name; rename one of them",
	HeldTakeOver:   "a take-over or a restore of the state changes no access on the server",
	HeldDisabled:   "it was disabled on the server",
	HeldDenial:     "the change could end a denial on the server",
	HeldLimited:    "the group is limited to some clients, which a server's group can't be",
	HeldEntries:    "the server's list has entries that differ from the cluster's",
	HeldUnreadable: "the server's list can't be understood",
	HeldUnseen:     "the server's users can't be read, so an account may still work there",
	HeldDoubt:      "an account would gain access, and a namesake may know its password; see the notice sync_review",
	HeldPassword:   "an account would gain access, but its password has not come through bcm; see bcm status",
	HeldRenamed:    "its id has another name on the server, which still works; rename it back, or disable it",
	HeldUpgrade:    "the node that connects to the server is too old for this change; upgrade it",
}

// Explain returns the reason as a clause.
func (h HoldReason) Explain() string { return holdTexts[h] }
