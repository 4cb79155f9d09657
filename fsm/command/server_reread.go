package command

import (
	"slices"

	"bcm/fsm"
)

// An account that is disabled in the last report needs no step, so nothing would read it back. But somebody may have
// enabled it on the server since. So disabling its user asks for a read, and applies to what that read finds.

// awaitReads asks for a read of the servers on which a disabled user's account seems disabled already.
func awaitReads(tx *fsm.Tx, u *fsm.User) {
	if tx.AwaitsFormat(17) {
		return
	}

	for _, old := range tx.PairingsOf(fsm.ServerUser, u.ID) {
		l := *old
		l.AwaitedRead = 0

		account, isListed := tx.Paired(&l)
		server, _ := tx.Servers.Get(l.Server)
		if isListed && !u.Enabled && !account.Facts.Enabled && canConfirm(tx, server) {
			s := *server
			s.WantedRead, l.AwaitedRead = tx.Index, tx.Index
			fsm.Put(tx, tx.Servers, &s)
		}

		putPairing(tx, l)
	}
}

// canConfirm is false while an agent of the previous release monitors the server.
func canConfirm(tx *fsm.Tx, s *fsm.SesamServer) bool {
	monitor, ok := tx.Nodes.Get(s.Monitor)
	return !ok || !monitor.Predates(17)
}

// endAwaitedReads ends the requests up to an index. The order stays for an account that has turned out to be enabled.
func endAwaitedReads(tx *fsm.Tx, s *fsm.SesamServer, confirmed uint64) {
	if s.WantedRead == 0 {
		return
	}
	if s.WantedRead <= confirmed {
		s.WantedRead = 0
	}

	for _, old := range slices.Collect(tx.Pairings.By("server", s.ID)) {
		if old.AwaitedRead == 0 || old.AwaitedRead > confirmed {
			continue
		}

		l := *old
		l.AwaitedRead = 0

		account, _ := tx.Paired(&l)
		if s.Mode == fsm.Managed && !fsm.ValueOf(account).Facts.Enabled {
			l.Ordered = fsm.Without(l.Ordered, []string{fsm.FactEnabled})
		}

		putPairing(tx, l)
	}
}
