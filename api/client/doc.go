// Package client is the client of a grid's HTTP API, for programs with an API token or a session.
//
// [New] returns a [Grid], whose methods are generated from the OpenAPI document that managers serve. The hand-written
// part adds failover between managers, the token, trust in the cluster's CA, and the error [Refusal].
//
// The package links no part of a manager, so programs that use it stay small, and a change of the state machine
// doesn't recompile the generated code. Nodes use package agentclient.
//
// The program itself prints openapi.json (make gen). A test checks that this file and the
// generated code are up to date.
package client

//go:generate go tool oapi-codegen -config oapi-codegen.yaml openapi.json
