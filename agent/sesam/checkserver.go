package sesam

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/table"
)

// serverFeatures concern the server as a whole.
var serverFeatures = []feature{
	{"login-required", "pass-through stays closed; turn localFullAccess off", (*checker).checkLoginRequired, nil},
	{"certificate", "browsers and clients refuse it outside these dates", (*checker).checkCertificate, nil},
	{"clock", "backups look older or newer than they are; from one hour on, no client counts as protected",
		(*checker).checkClock, nil},
	{"server-info", "the server counts as offline", (*checker).checkInfo, nil},
	{"time-zone", "deadlines follow only the periods of schedules, so alerts come later", (*checker).checkZone, nil},
	{"licence", "the server may refuse backups", (*checker).checkLicence, nil},
	{fsm.CanClusterMode, "only the cluster records that the server is managed", (*checker).checkMode, nil},
	{fsm.CanRoles, "roles are not synchronised, and bcm may be unable to create groups", (*checker).checkRoles, nil},
	{"help-page", "", (*checker).checkHelpPage, nil},
}

func (k *checker) checkLogin(ctx context.Context) finding {
	if _, err := k.Login(ctx); err != nil {
		return failure(err)
	}

	k.login = *rest.MeterOf(ctx)
	return works("the account got a session")
}

func (k *checker) checkLoginRequired(ctx context.Context) finding {
	_, err := k.GetWithoutLogin(ctx, rest.PathV2+"clients")
	answer := fsm.LoginCheck{Status: rest.MeterOf(ctx).Status}
	if answer.Status == 0 {
		return failure(err)
	}

	return judge(answer.Passed(), "a request without a login gets status %d", answer.Status)
}

func (k *checker) checkCertificate(context.Context) finding {
	const notice = 14 * fsm.Day

	from, until := k.login.Certificate.NotBefore, k.login.Certificate.NotAfter
	return judge(time.Since(from) >= 0 && time.Until(until) > notice,
		"valid from %s until %s", from.Format(time.DateOnly), until.Format(time.DateOnly))
}

func (k *checker) checkClock(context.Context) finding {
	const tolerance = 5 * time.Minute

	if k.login.Date.IsZero() {
		return notTried("the server's responses have no date")
	}

	offset := k.login.ClockOffset.Abs().Round(time.Minute)
	return judge(offset <= tolerance, "differs by %s", fsm.Plural(int(offset.Minutes()), "minute"))
}

var releaseNumber = regexp.MustCompile(`^\d+(\.\d+){0,4}`)

func (k *checker) checkInfo(ctx context.Context) finding {
	if err := k.state.readInfo(ctx, k.Client); err != nil {
		return failure(err)
	}

	k.report.Release = releaseNumber.FindString(k.state.release)
	return works("release %s", cmp.Or(k.report.Release, "unknown"))
}

func (k *checker) checkZone(context.Context) finding {
	_, err := calendar.ZoneNamed(k.state.zone)
	if err != nil || k.state.zone == "" {
		return fails("the server names no known time zone")
	}

	return works("%s", k.state.zone)
}

func (k *checker) checkLicence(ctx context.Context) finding {
	answer, err := k.Post(ctx, rest.PathV2+"licenses/info", struct{}{})
	if err != nil { // bcm doesn't need this call
		return notTried("%s", failure(err).Detail)
	}

	lines, _ := answer.Data.([]any)
	for _, line := range lines {
		switch state, ok := strings.CutPrefix(sesamdoc.TextOf(line), "License:"); {
		case !ok:
		case strings.EqualFold(strings.TrimSpace(state), "ok"):
			return works("the server reports it as valid")
		default:
			f := fails("the server does not report it as valid")
			f.Error = fsm.Truncate(sesamdoc.TextOf(line), fsm.MaxMessage)
			return f
		}
	}

	return notTried("%v", errNotUnderstood)
}

func (k *checker) checkMode(ctx context.Context) finding {
	switch mode, err := readMode(ctx, k.Client); {
	case errors.Is(err, rest.ErrUnsupported): // no real server is known to have it
		return notTried("the server lacks this add-on; everything else works without it")
	case err != nil:
		return failure(err)
	case mode != fsm.Standalone && mode != fsm.Managed:
		return failure(errNotUnderstood)
	default:
		return works("%s", mode)
	}
}

func (k *checker) checkRoles(ctx context.Context) finding {
	var read groupRoles
	if err := read.read(ctx, k.Client); err != nil {
		return failure(err)
	}

	roles := slices.Collect(maps.Values(read.names))
	if !slices.Contains(roles, fsm.ReadOnlyRole) {
		return fails("%s, without %s", fsm.Plural(len(roles), "role"), fsm.ReadOnlyRole)
	}

	return works("%s, with %s; %s", fsm.Plural(len(roles), "role"), fsm.ReadOnlyRole,
		fsm.Plural(len(read.relations), "assignment"))
}

var (
	resourceOnHelpPage = regexp.MustCompile(rest.PathV2 + `([A-Za-z]{1,40})`)
	knownResources     = strings.Fields("acls auth backupevents backupgroups backups clients credentials datastores " +
		"commandevents externalgroups groups licenses locations mediapools schedules server users")
)

// checkHelpPage lists further resources, but never calls them: some GET requests delete objects.
func (k *checker) checkHelpPage(ctx context.Context) finding {
	page, err := k.HelpPage(ctx)
	if err != nil {
		return notTried("%s", failure(err).Detail)
	}

	calls := resourceOnHelpPage.FindAllStringSubmatch(page, -1)
	if len(calls) == 0 {
		return notTried("the page names no calls in a known form")
	}

	var unknown []string
	for _, call := range calls {
		if !slices.Contains(knownResources, call[1]) {
			unknown = append(unknown, call[1])
		}
	}

	k.report.UnknownCalls = table.SortedSet(unknown)
	return works("names %s that bcm doesn't use", fsm.Plural(len(k.report.UnknownCalls), "resource"))
}
