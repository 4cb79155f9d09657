package backup

import "context"

// MinAutoWeight is the least [Weight] for which a restore or verification is divided automatically.
const MinAutoWeight = 100_000

// Weight estimates the work of restoring or verifying entries. An entry costs as much as a MiB of
// data.
func Weight(files, others, bytes int64) int64 { return files + others + bytes>>20 }

// RunParts adds parts with the numbers 1 to len(parts), and returns the results of all that have
// ended. Some are missing if ctx has ended or the cluster can't be asked. The caller must do their
// work itself, and must expect that their readers are still running.
func (d *Division) RunParts(ctx context.Context, parts []Part) []PartResult {
	var results []PartResult
	err := d.Parts.Add(ctx, parts...)

	for err == nil && len(results) < len(parts) {
		var result PartResult
		if result, err = d.Parts.Next(ctx); err == nil {
			results = append(results, result)
		}
	}

	if err != nil && ctx.Err() == nil {
		d.Explain("The run's own node did the work, because the parts could not be run: " + err.Error() + ".")
	}

	return results
}
