// Package order has the comparison that the standard package cmp lacks.
package order

// FalseFirst compares two conditions for sorting: the element for which the condition is false comes first.
func FalseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
