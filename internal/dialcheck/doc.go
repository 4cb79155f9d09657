// Package dialcheck refuses connections to addresses that no server has. The addresses of mail
// servers, webhooks and SEP sesam servers come from users, who must not reach the services of
// the host's own network link through them.
package dialcheck
