// Package scenario holds the steps that the checks of package specs are written in.
package scenario
