package api_test

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
)

// rightsOfOperations returns the right of each route with another method than GET. It repeats the
// routes on purpose. Before you add one, consider what else its requests can cause, and add such
// requests to the ways in rights_ways_test.go.
func rightsOfOperations() map[string]fsm.Right {
	all := make(map[string]fsm.Right)
	for right, operations := range map[fsm.Right]string{
		fsm.SelfRight: "grantApproval denyApproval createAPIToken revokeAPIToken revokeSession",
		fsm.NodesRead: "proxyNode getBalance",
		fsm.NodesWrite: "addNode probeServer checkServer " +
			"updateNode drainNode removeNode removeBucket acknowledgeTampering " +
			"startBalance",
		fsm.GroupsWrite: "createGroup updateGroup removeGroup putACL removeACL",
		fsm.TokensWrite: "createJoinToken revokeJoinToken enrollClient",
		fsm.UsersWrite: `createUser updateUser removeUser createCredential updateCredential removeCredential
			runSync resolveConflict createProvider updateProvider removeProvider testProvider syncProvider
			resetFactors`,

		fsm.CertificatesWrite: "createCertificate rotateCertificate revokeCertificate releaseCertificate",

		fsm.DataRead: "explainAssignment previewSchedule previewRetention applyConfig",
		fsm.DataWrite: `createClient updateClient removeClient createTask updateTask removeTask createSchedule
			updateSchedule removeSchedule updateRepository extendRepository scrubRepository copyRepository reclaimNode
			freeNodeSpace
			adoptRepository assignServer protectBackup acceptBackup updateTasks undeleteBackup undeleteBackups
			rejectBackup
			repairRepository moveClients`,

		fsm.BackupsRead:    "cancelJob",
		fsm.BackupsDelete:  "deleteBackup endMounts emptyBin removeRepository",
		fsm.BackupsRestore: "restoreBackup restoreRepository undoRestore cancelRestore keepMount endMount",
		fsm.BackupsRun: `createBackup cancelBackup rerunBackup startTask verifyBackup verifyRepository
			cancelVerification drillBackup cancelDrill silenceAlert endSilence`,

		fsm.ClusterWrite: `transferLeadership removeMember restoreSnapshot rotateGossip changeSettings confirmClock
			previewSnapshot
			saveRecoveryKit changeStateCopies setMailServer removeMailServer createReceiver updateReceiver
			removeReceiver testReceiver rotateCA`,
	} {
		for id := range strings.FieldsSeq(operations) {
			all[id] = right
		}
	}

	return all
}

// operationsWithoutRights returns the routes that check a secret instead of a right, or change only
// the caller's own account.
func operationsWithoutRights() []string {
	return []string{
		"login", "finishLogin", "createLoginTicket", "logout", "changePassword", "join", "passThrough", "passClient",
		"offerFactor", "addFactor", "removeFactor", "replaceRecoveryCodes",
	}
}

// furtherRights returns what golden requests need in addition to the right of their route.
func furtherRights(v *fsm.View) map[string][]fsm.Right {
	helpdesk := []fsm.Right{fsm.BackupsRead, fsm.BackupsRestore}
	nightShift := []fsm.Right{fsm.BackupsRead, fsm.BackupsRun}

	return map[string][]fsm.Right{
		"createUser":        helpdesk,
		"removeUser":        helpdesk,
		"updateUser":        append(rightsOfGroup(v, fsm.Operators), fsm.TokensRead),
		"createGroup":       nightShift,
		"updateGroup":       nightShift,
		"removeGroup":       nightShift,
		"resetFactors":      append(rightsOfGroup(v, fsm.Operators), fsm.TokensRead),
		"enrollClient":      {fsm.DataWrite},
		"createBackup":      {fsm.DataWrite},
		"rerunBackup":       {fsm.DataWrite},
		"restoreRepository": {fsm.DataWrite},
		"undoRestore":       {fsm.DataWrite},
		"applyConfig":       {fsm.DataWrite},
		"updateTasks":       {fsm.DataRead},
		"moveClients":       {fsm.BackupsRun, fsm.GroupsWrite, fsm.NodesWrite},
		"cancelJob":         {fsm.BackupsRun},
		"silenceAlert":      {fsm.ClusterRead}, // to see the alert
	}
}

func rightsOfGroup(v *fsm.View, name string) []fsm.Right {
	g, _ := v.Groups.Named(name)

	return slices.Clone(g.Rights)
}

// The manual lists the predefined groups with their ranks and rights.
func TestRightsInManual(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/security.md")
	if err != nil {
		t.Fatal(err)
	}

	groups := slices.SortedFunc(resttest.New(t).Current().Groups.All(), func(a, b *fsm.Group) int {
		return cmp.Compare(b.Rank, a.Rank)
	})

	table := "| group | rank | rights |\n| --- | --- | --- |\n"
	for _, g := range groups {
		table += fmt.Sprintf("| %s | %d | %s |\n", g.Name, g.Rank, describeRights(g.Rights))
	}

	if !bytes.Contains(page, []byte(table+"\n")) {
		t.Errorf("got a manual without this text, want it there:\n%s", table)
	}
}

// describeRights returns rights as the manual writes them.
func describeRights(rights []fsm.Right) string {
	missing := slices.DeleteFunc(fsm.Rights(), fsm.AccessRights{Rights: rights}.May)

	switch len(missing) {
	case 0:
		return "all"
	case 1:
		return "all except " + quoted(missing)
	}

	return quoted(slices.Sorted(slices.Values(rights)))
}

// quoted returns words as a list in Markdown.
func quoted[T ~string](words []T) string {
	all := make([]string, len(words))
	for i, w := range words {
		all[i] = "`" + string(w) + "`"
	}

	return strings.Join(all, ", ")
}
