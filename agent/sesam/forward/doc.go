// Package forward sends the requests that a manager's proxy receives on to SEP sesam servers,
// either unchanged or in the session of an account; see [Forwarder].
package forward
