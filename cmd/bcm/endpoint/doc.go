// Package endpoint opens the ports of a node, and determines under which addresses others
// reach them. A node keeps the addresses in its data directory.
//
// It may import config, but no component that uses the ports.
package endpoint
