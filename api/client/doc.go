// Package client connects to a grid from outside. The command line, tests, and agents on other
// hosts use it.
//
// [Grid] is for people and programs with a token. Its methods are generated from the OpenAPI
// document that managers serve. The hand-written part adds failover between managers, the
// token, trust in the cluster's CA, and errors that wrap the original [fsm.Error].
//
// [AgentClient] is for nodes, which authenticate with certificates. [Join] obtains the first
// certificate of a node.
//
// The program itself prints openapi.json (make gen). A test checks that this file and the
// generated code are up to date.
package client

//go:generate go tool oapi-codegen -config oapi-codegen.yaml openapi.json
