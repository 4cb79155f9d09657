package blob

import "context"

type remainsKey struct{}

// WithRemains returns a context in which [Client.Get] accepts what is left of a damaged pack, or no
// longer does. The caller must authenticate each part that it uses.
func WithRemains(ctx context.Context, accept bool) context.Context {
	return context.WithValue(ctx, remainsKey{}, accept)
}

// acceptsRemains reports whether a read may get what is left of a blob. Only packs consist of parts
// that can be authenticated one by one.
func acceptsRemains(ctx context.Context, name string) bool {
	accept, _ := ctx.Value(remainsKey{}).(bool)
	return accept && (name[0] == 'p' || name[0] == 'q')
}
