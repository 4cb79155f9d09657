package sesamaccount_test

import (
	"testing"

	"bcm/fsm"
	. "bcm/fsm/sesamaccount"
)

func wantDecisions[F any, D comparable](t *testing.T, decide func(F) D, rows map[D][]F) {
	t.Helper()
	for want, all := range rows {
		for _, facts := range all {
			if got := decide(facts); got != want {
				t.Errorf("%+v: got %v, want %v", facts, got, want)
			}
		}
	}
}

func TestJudgePassword(t *testing.T) {
	type facts struct {
		pairing fsm.Pairing
		user    UserPassword
	}

	exists, missed := UserPassword{Exists: true}, UserPassword{Exists: true, IsMissed: true}
	wantDecisions(t, func(f facts) Password { return JudgePassword(&f.pairing, f.user) }, map[Password][]facts{
		Condemned: {{fsm.Pairing{OldPassword: true, DoubtPassword: true}, exists}},
		Doubted:   {{pairing: fsm.Pairing{DoubtPassword: true}}},
		Own:       {{pairing: fsm.Pairing{OwnPassword: true}}, {fsm.Pairing{OwnPassword: true, Edited: true}, missed}},
		Edited:    {{fsm.Pairing{Edited: true}, exists}, {fsm.Pairing{Edited: true}, missed}},
		Missed:    {{user: missed}},
		Trusted:   {{user: exists}, {pairing: fsm.Pairing{Edited: true}}, {user: UserPassword{IsMissed: true}}},
	})
}

func TestDecideChange(t *testing.T) {
	for password, row := range map[Password][4]Change{
		Trusted:   {Apply, Apply, Apply, Apply},
		Missed:    {Apply, Apply, ResetFirst, Apply},
		Condemned: {ResetFirst, ResetFirst, ResetFirst, ResetFirst},
		Doubted:   {KeepPassword, AwaitPerson, AwaitPerson, AwaitPerson},
		Own:       {Apply, AwaitPassword, AwaitPassword, AwaitPassword},
		Edited:    {Apply, Apply, AwaitPassword, AwaitPassword},
	} {
		for i, gain := range []Gain{NoGain, GetsBack, OrderedGain, OtherGain} {
			if got := DecideChange(password, gain); got != row[i] {
				t.Errorf("%s password, gain %q: got %q, want %q", password, gain, got, row[i])
			}
		}
	}
}

func TestClassifyEdit(t *testing.T) {
	type facts struct {
		now       *fsm.Observed
		byCluster bool
	}

	old := &fsm.Observed{Remote: "7", Changed: 100}
	withComment := &fsm.Observed{Remote: "7", Changed: 200, Facts: fsm.Facts{Comment: "new"}}
	wantDecisions(t, func(f facts) Edit { return ClassifyEdit(old, f.now, f.byCluster) }, map[Edit][]facts{
		Replaced:  {{}, {now: &fsm.Observed{Remote: "8", Changed: 100}}},
		NoEdit:    {{now: old}, {now: &fsm.Observed{Remote: "7"}}, {withComment, true}},
		PutBack:   {{&fsm.Observed{Remote: "7", Changed: 50}, true}},
		Reset:     {{now: &fsm.Observed{Remote: "7", Changed: 200}}},
		OtherEdit: {{now: withComment}},
	})
}

func TestDecideFollow(t *testing.T) {
	wantDecisions(t, DecideFollow, map[Follow][]Sighting{
		FollowRename:   {{HasAwaited: true, AwaitsRename: true, HasFormer: true}},
		PairWithMade:   {{HasAwaited: true, HasPaired: true}},
		Confirm:        {{HasPaired: true, HasFormer: true}, {HasPaired: true, WasGone: true, IsUnchanged: true}},
		PairWithFormer: {{HasFormer: true}, {HasPaired: true, WasGone: true, HasFormer: true}},
		Unpair:         {{HasPaired: true, WasGone: true}},
		Stay:           {{WasGone: true}},
	})
}

func TestDecideCreation(t *testing.T) {
	wantDecisions(t, DecideCreation, map[fsm.HoldReason][]Creation{
		fsm.HeldNameTaken: {{HasNamesake: true, NamesakeIsPaired: true}},
		fsm.HeldUnpaired:  {{HasNamesake: true, MayBeRenamed: true}},
		fsm.HeldRenamed:   {{MayBeRenamed: true, AwaitsTakeOver: true}},
		fsm.HeldTakeOver:  {{AwaitsTakeOver: true, UndoesDisabling: true}},
		fsm.HeldDisabled:  {{UndoesDisabling: true, EscapesDenial: true}},
		fsm.HeldDenial:    {{EscapesDenial: true}},
		"":                {{}},
	})
}

func TestDecideConflicts(t *testing.T) {
	const user, list, external = fsm.ServerUser, fsm.ServerACL, fsm.ServerExternal

	wantDecisions(t, DecideServerWins, map[Resolution][]Conflict{
		Separate:      {{user, fsm.HeldTakeOver, false, true}, {list, fsm.HeldTakeOver, true, true}},
		Leave:         {{user, fsm.HeldUnpaired, true, true}},
		Refuse:        {{user, "", false, true}},
		Import:        {{user, "", true, false}},
		LeaveToServer: {{external, "", true, false}},
		Copy:          {{user, fsm.HeldTakeOver, true, true}, {fsm.ServerCredential, "", true, false}},
	})

	wantDecisions(t, DecideClusterWins, map[Resolution][]Conflict{
		Leave: {
			{user, fsm.HeldPassword, true, true},
			{user, fsm.HeldUnpaired, true, true},
			{user, "", true, false},
		},
		Join:           {{external, fsm.HeldUnpaired, true, true}},
		AcceptPassword: {{user, fsm.HeldDoubt, true, true}},
		TakeEntries:    {{list, fsm.HeldEntries, true, true}},
		Overrule:       {{user, fsm.HeldDisabled, true, true}, {user, "", false, true}},
		EndOwn:         {{external, fsm.HeldDenial, true, false}},
	})
}

func TestDecideUserCopy(t *testing.T) {
	wantDecisions(t, DecideUserCopy, map[UserCopy][]UserConflict{
		{ToAccount, true, false}: {{IsPaired: true, IsImported: true, IsEnabledOnServer: true}},
		{ToAccount, true, true}: {{
			IsPaired:          true,
			HasOwnGroups:      true,
			UserIsEnabled:     true,
			AccountIsDisabled: true,
		}},
		{ToNobody, false, false}: {{IsImported: true, IsEnabledOnServer: true}},
		{ToUser, false, false}: {
			{IsPaired: true, UserIsEnabled: true},
			{HasOwnGroups: true, IsEnabledOnServer: true},
		},
	})
}
