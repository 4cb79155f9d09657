// Package trend records the free space of a storage hour by hour, and computes how fast it shrinks.
package trend
