// Package orderdiff finds the nodes whose orders may differ between two views, without working out
// the orders.
package orderdiff
