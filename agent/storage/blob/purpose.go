package blob

import "context"

// Purpose says how an upload helps to free space. A full storage still takes such uploads, within bounds.
type Purpose string

const (
	// Replacing uploads take the place of more data, which is deleted later. They may use half of a disk's reserve.
	Replacing Purpose = "replacing"
	// Deleting uploads are the small records that a deletion needs. They may exceed each limit a little.
	Deleting Purpose = "deleting"
)

type purposeKey struct{}

// WithPurpose returns a context whose uploads have the purpose.
func WithPurpose(ctx context.Context, p Purpose) context.Context {
	return context.WithValue(ctx, purposeKey{}, p)
}
