package backoff

import "context"

type observerKey struct{}

// WithObserver returns a context in which loops that retry tell observe what they wait for. It gets
// "" when the wait is over, and must not block.
func WithObserver(ctx context.Context, observe func(reason string)) context.Context {
	return context.WithValue(ctx, observerKey{}, observe)
}

// Announce passes the reason of a wait to the observer of ctx, if there is one.
func Announce(ctx context.Context, reason string) {
	if observe, ok := ctx.Value(observerKey{}).(func(string)); ok {
		observe(reason)
	}
}
