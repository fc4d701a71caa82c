// Package proof holds the tests that run the suite against the reference broker many times:
// every defect is caught by exactly the statements that it declares, every check can fail, and
// nothing fails under any policy.
//
// The runs are in virtual time (see internal/testkit/virtual), so no result depends on the load of the
// machine, and no run is repeated for a better one.
//
// `go test` tries a small fixed sample, and with -all everything. -run picks single cases:
//
//	go test ./test/proof -all -run 'TestDefectsAreCaught/^dup-forwarded$'
package proof
