package main

import (
	"context"
	"errors"

	"bcm/internal/bcmbench/nas"
	"bcm/internal/bcmbench/report"
	"bcm/internal/testenv/slowfs"
)

// nasMeasurement is a measurement on a slow file server.
type nasMeasurement func(context.Context, nas.Options, *report.Report) error

// onNAS makes a part of a measurement. The part is skipped if this process may not mount.
func onNAS(measure nasMeasurement) func(*bench, context.Context) error {
	return func(b *bench, ctx context.Context) error {
		o := b.nas
		o.Bcm, o.Rounds = b.bcm, b.rounds

		err := measure(ctx, o, &b.report)
		if errors.Is(err, slowfs.ErrUnavailable) {
			b.report.Note("SKIPPED: " + err.Error())
			return nil
		}

		return err
	}
}

// measureResticOnNAS compares one node with restic on a slow file server.
func (b *bench) measureResticOnNAS(ctx context.Context) error {
	restic, err := b.resticPath(ctx)
	if err != nil {
		b.report.Note("SKIPPED the comparison with restic: " + err.Error())
		return nil //nolint:nilerr // the report says so
	}

	return onNAS(func(ctx context.Context, o nas.Options, r *report.Report) error {
		return nas.MeasureRestic(ctx, o, restic, r)
	})(b, ctx)
}
