// Package agentclient is the side of a node in its protocol with the managers: it joins, fetches orders, reports, and
// renews the certificate.
//
// [Join] obtains the first certificate of a node with a join token. A [Client] authenticates with that certificate,
// and calls package agentapi on the managers' member port. People and programs with an API token use package client.
package agentclient
