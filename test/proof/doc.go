// Package proof holds the tests that run the suite against the reference broker
// many times: every defect is caught by exactly the statements that it declares,
// every check can fail, and nothing fails under any policy.
//
// `go test` tries a small fixed sample. The make targets proof, policies, pairs, null,
// stable and plain try everything; each sets the environment variable of its name,
// such as MQTTCHECK_PROOF, as a rule to "all" or to a share "i/n".
//
// A failure is never run again. Only a check that was inconclusive is.
package proof
