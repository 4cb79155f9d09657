package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"bcm/fsm"
)

// PostgreSQL doesn't stop an old primary that starts again after a failover. So a backup asks all named servers.

// otherServer is a named server that has not said whether it is a primary.
type otherServer struct {
	address string
	err     error
	isDown  bool // its machine has answered that it doesn't run
}

var errStandby = errors.New("it is a standby; name the primary, or all servers, as in host=db-1,db-2")

// findPrimary connects to the only primary among the named servers.
func (b *backupRun) findPrimary(ctx context.Context) error {
	configs, err := configsFor(b.Source.Postgres, b.Secret("PGPASSWORD"))
	if err != nil {
		return err
	}

	primaries, failures := b.askAll(ctx, configs)
	for _, s := range primaries {
		err = cmp.Or(err, s.identify(ctx))
	}

	switch {
	case len(primaries) == 0:
		return errors.New(strings.Join(failures, "; "))
	case len(primaries) > 1 && err == nil:
		err = fmt.Errorf("bcm can't tell which server is in use, because two are primaries (%s, and %s); "+
			"stop the one that is not, or take it out of the task's --postgres", primaries[0], primaries[1])
	case err == nil:
		err = b.checkStandbys(primaries[0])
	}

	if err != nil {
		b.notePromotion(primaries)
		for _, s := range primaries {
			disconnect(s.sql)
		}
		return err
	}

	b.server = primaries[0]
	b.Notes = append(b.Notes, "read "+b.server.String())
	b.reportOthers()

	return nil
}

// notePromotion tells the cluster the newest timeline that has left one of the primaries behind.
func (b *backupRun) notePromotion(primaries []*server) {
	for _, s := range slices.Concat(primaries, b.standbys) {
		isLeft := func(primary *server) bool { return primary.systemID == s.systemID && primary.timeline < s.timeline }
		if slices.ContainsFunc(primaries, isLeft) && s.timeline > fsm.ValueOf(b.Promotion).Timeline {
			b.Promotion = &fsm.Promotion{Identity: s.systemID, Timeline: s.timeline, Server: s.address}
		}
	}
}

// askAll returns the primaries, and for each other server why it is none.
func (b *backupRun) askAll(ctx context.Context, configs []*pgconn.Config) (primaries []*server, failures []string) {
	servers, errs := make([]*server, len(configs)), make([]error, len(configs))

	var calls sync.WaitGroup
	for i, config := range configs {
		calls.Go(func() { servers[i], errs[i] = connect(ctx, config) })
	}

	calls.Wait()

	for i, s := range servers {
		isSame := func(other *server) bool { return other.startedAt == s.startedAt }

		switch err := errs[i]; {
		case err != nil:
			b.others = append(b.others, otherServer{s.address, s.explain(err), saysDown(err)})
			failures = append(failures, s.explain(err).Error())
		case s.isStandby():
			b.visitStandby(ctx, s)
			failures = append(failures, s.address+": "+errStandby.Error())
		case slices.ContainsFunc(primaries, isSame): // it has two names
			disconnect(s.sql)
		default:
			primaries = append(primaries, s)
		}
	}

	return primaries, slices.Compact(failures)
}

func (b *backupRun) visitStandby(ctx context.Context, s *server) {
	defer disconnect(s.sql)

	if err := s.identify(ctx); err != nil {
		b.Notes = append(b.Notes, fmt.Sprintf("the standby %s refuses replication: %v", s.address, err))
	}

	b.standbys = append(b.standbys, s)
	b.endSlotOn(ctx, s)
}

func saysDown(err error) bool {
	const cannotConnectNow = "57P03"

	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		return refusal.Code == cannotConnectNow
	}
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ENOENT)
}

// reportOthers says which servers may be primaries too.
func (b *backupRun) reportOthers() {
	for _, other := range b.others {
		if other.isDown {
			b.Notes = append(b.Notes, other.address+" doesn't run")
			continue
		}

		b.warnOfRisk(fmt.Sprintf("bcm can't tell whether %s is the primary that is in use, because %s gives no answer "+
			"(%v); mend that, or take it out of the task's --postgres", b.server.address, other.address, other.err))
	}
}

// checkNotOutdated keeps a server from beginning a new history while the one that was read last is only away.
func (b *backupRun) checkNotOutdated() error {
	last := b.before
	wasRead := func(other otherServer) bool { return other.address == last.Server }
	if !slices.ContainsFunc(b.others, wasRead) || b.server.timeline > last.Log.Timeline {
		return nil
	}

	return fmt.Errorf("%s lacks what the last backup has read from %s, timeline %d, which gives no answer; "+
		"start that server, or take it out of the task's --postgres", b.server, last.Server, last.Log.Timeline)
}

// hasReturnedFromBranch reports whether the last backups have followed a server that was promoted beside this one.
func (b *backupRun) hasReturnedFromBranch() bool {
	last := b.before
	isRelated := b.Parent.Identity == b.server.systemID && last.Server != b.server.address

	return isRelated && last.SwitchedAt != 0 && b.server.timeline <= last.Log.Timeline
}

// checkStandbys refuses a primary that a named standby has left for another one.
func (b *backupRun) checkStandbys(primary *server) error {
	for _, s := range b.standbys {
		if s.systemID == primary.systemID && s.timeline > primary.timeline {
			return fmt.Errorf("bcm can't tell which server is in use: the primary is %s, but the standby %s, "+
				"follows another one; add that one to the task's --postgres", primary, s)
		}
	}

	return nil
}
