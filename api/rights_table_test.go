package api

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/options"
)

// rightsOfOperations returns the right of each route with another method than GET. It repeats the
// routes on purpose. Before you add one, consider what else its requests can cause, and add such
// requests to the ways in rights_ways_test.go.
func rightsOfOperations() map[string]access.Right {
	all := make(map[string]access.Right)
	for right, operations := range map[access.Right]string{
		access.Self:        "grantApproval denyApproval",
		access.NodesRead:   "proxyNode",
		access.NodesWrite:  "addNode probeServer updateNode drainNode removeNode removeBucket acknowledgeTampering",
		access.GroupsWrite: "createGroup updateGroup removeGroup putACL removeACL",
		access.TokensWrite: "createJoinToken revokeJoinToken createAPIToken revokeAPIToken enrollClient",
		access.UsersWrite: `createUser updateUser removeUser createCredential updateCredential removeCredential
			runSync resolveConflict`,

		access.CertificatesWrite: "createCertificate rotateCertificate revokeCertificate",

		access.DataRead: "explainAssignment previewSchedule previewRetention",
		access.DataWrite: `createClient updateClient removeClient createTask updateTask removeTask createSchedule
			updateSchedule removeSchedule updateRepository extendRepository scrubRepository copyRepository reclaimNode
			adoptRepository assignServer protectBackup acceptBackup`,

		access.BackupsRead:    "cancelJob",
		access.BackupsDelete:  "deleteBackup removeRepository",
		access.BackupsRestore: "restoreBackup restoreRepository cancelRestore",
		access.BackupsRun: `createBackup cancelBackup rerunBackup startTask verifyBackup verifyRepository
			cancelVerification drillBackup cancelDrill silenceAlert endSilence`,

		access.ClusterWrite: `transferLeadership removeMember restoreSnapshot rotateGossip changeSettings confirmClock
			saveRecoveryKit changeStateCopies setMailServer removeMailServer createReceiver updateReceiver
			removeReceiver testReceiver`,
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
	return []string{"login", "logout", "changePassword", "join", "passThrough", "passClient"}
}

// furtherRights returns what golden requests need in addition to the right of their route.
func furtherRights(v *fsm.View) map[string][]access.Right {
	helpdesk := []access.Right{access.BackupsRead, access.BackupsRestore}
	nightShift := []access.Right{access.BackupsRead, access.BackupsRun}

	return map[string][]access.Right{
		"createUser":        helpdesk,
		"removeUser":        helpdesk,
		"updateUser":        append(rightsOfGroup(v, access.Operators), access.TokensRead),
		"createGroup":       nightShift,
		"updateGroup":       nightShift,
		"removeGroup":       nightShift,
		"createAPIToken":    rightsOfGroup(v, access.Operators),
		"revokeAPIToken":    rightsOfGroup(v, access.Operators),
		"enrollClient":      {access.DataWrite},
		"createBackup":      {access.DataWrite},
		"rerunBackup":       {access.DataWrite},
		"restoreRepository": {access.DataWrite},
		"cancelJob":         {access.BackupsRun},
		"silenceAlert":      {access.ClusterRead}, // to see the alert
	}
}

func rightsOfGroup(v *fsm.View, name string) []access.Right {
	g, _ := v.Groups.Named(name)

	return slices.Clone(g.Rights)
}

// The manual lists the predefined groups with their ranks and rights, and the system folders.
func TestRightsInManual(t *testing.T) {
	page, err := os.ReadFile("../docs/security.md")
	if err != nil {
		t.Fatal(err)
	}

	groups := slices.SortedFunc(newTestEnv(t).view().Groups.All(), func(a, b *access.Group) int {
		return cmp.Compare(b.Rank, a.Rank)
	})

	table := "| group | rank | rights |\n| --- | --- | --- |\n"
	for _, g := range groups {
		table += fmt.Sprintf("| %s | %d | %s |\n", g.Name, g.Rank, describeRights(g.Rights))
	}

	for _, want := range []string{table + "\n", quoted(options.SystemFolders())} {
		if !bytes.Contains(page, []byte(want)) {
			t.Errorf("got a manual without this text, want it there:\n%s", want)
		}
	}
}

// describeRights returns rights as the manual writes them.
func describeRights(rights []access.Right) string {
	missing := slices.DeleteFunc(access.Rights(), access.Access{Rights: rights}.May)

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
