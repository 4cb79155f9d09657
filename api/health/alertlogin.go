package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

func (a *collector) checkAccounts() {
	if a.Access.May(fsm.UsersRead) {
		a.checkConflicts()
		a.checkDoubts()
		a.checkProviders()
	}

	if a.Access.May(fsm.TokensRead) {
		a.checkLentTokens()
	}
}

// checkProviders reports the providers whose leavers may still have access.
func (a *collector) checkProviders() {
	for provider := range a.View.Providers.All() {
		name := advice.Quote(provider.Name)
		p := problem{
			severity: warning,
			impact:   ImpactOther,
			object:   model.ObjectOf(a.View.Providers.Name(), provider.ID, provider.Name),
			since:    provider.TroubleFrom,
		}

		if provider.Enabled && provider.Error != "" {
			p.kind = alerttype.ProviderFailing
			p.harm = "Users of " + provider.Name + " may be unable to log in, and those who have left keep their access"
			p.cause = withReason("Not all of them can be confirmed", provider.Error)
			p.nextStep, p.command = "See what is wrong", "bcm provider test "+name
			a.add(p)
		}

		if provider.Enabled && provider.Held > 0 {
			p.kind = alerttype.ProviderLeavers
			p.harm = fmt.Sprintf("%s of %s may have left, but can still use their sessions and tokens",
				fsm.Plural(provider.Held, "user"), provider.Name)
			p.cause = "Many have vanished at once, or their refresh tokens are refused after a lost answer " +
				"or a recovery. Both may be a fault"
			p.nextStep = fmt.Sprintf(`If they have left, suspend them with "bcm provider sync %s --force". `+
				"See who they are", name)
			p.command = "bcm provider sync " + name + " --dry-run"
			a.add(p)
		}

		groups := a.View.GroupsWithFactor(provider)
		if provider.Enabled && slices.Contains(provider.Factors, fsm.AnyFactor) && len(groups) > 0 {
			p.kind, p.severity = alerttype.FactorUnchecked, notice
			p.harm = "Users of " + provider.Name + " may get into " + joinNames(groups) + " without a second factor"
			p.cause = "bcm leaves that to the provider"
			p.nextStep = "If the provider reports factors, let bcm check them"
			p.command, p.since = "bcm provider update "+name+" --factor ''", 0
			a.add(p)
		}
	}
}

// checkLentTokens reports the API tokens whose secret a leaver has seen. A provider suspends users without anybody
// who could read a warning.
func (a *collector) checkLentTokens() {
	for _, t := range a.View.LentTokens(table.At(a.Now)) {
		creator, exists := a.View.Users.Get(t.Creator)
		if exists && creator.Enabled && creator.Suspended == nil {
			continue
		}

		name := cmp.Or(a.View.CreatorOf(t), "A removed user")
		a.add(problem{
			kind:     alerttype.TokenOfLeaver,
			severity: notice,
			impact:   ImpactOther,
			object:   model.ObjectOf(a.View.Tokens.Name(), t.ID, cmp.Or(t.Name, t.ID)),
			harm:     name + " has left, but may still be able to act as " + model.UserName(a.View, t.User),
			cause:    "They have created an API token for that user, and have seen its secret",
			nextStep: "Give a new token to the program that uses it, and then revoke this one",
			command:  "bcm token revoke --api " + t.ID,
		})
	}
}

// authorityWarning is how long before its end the CA has an alert.
const authorityWarning = 365 * 24 * time.Hour

// checkAuthority reports a rotation of the CA that is unfinished, or due.
func (a *collector) checkAuthority(cluster model.Object) {
	r, roots := a.View.Rotation(), fsm.ParseCertificates(a.View.Setting(fsm.CACertificate))
	p := problem{impact: ImpactOther, object: cluster}

	switch {
	case r.Stage != fsm.NotRotating:
		p.severity, p.since = notice, r.StepAt
		p.kind = alerttype.CARotating
		p.harm = "The rotation of the CA is not finished, so the old one is still trusted"
		p.cause = fmt.Sprintf("Its next step, %s, needs a person", r.NextStep())
		p.nextStep, p.command = "See whether it can be taken", "bcm operator ca status"
		a.add(p)
	case len(roots) > 0 && roots[0].NotAfter.Sub(a.Now) < authorityWarning:
		p.severity = warning
		p.kind = alerttype.CAExpiring
		p.harm = "No node can connect after " + a.formatTime(table.At(roots[0].NotAfter))
		p.cause = "The cluster's CA expires then"
		p.nextStep, p.command = "Replace it while backups go on", "bcm operator ca rotate"
		a.add(p)
	}
}
