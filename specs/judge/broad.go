package judge

import "cmp"

// broadRules has, by cause, the statements that the packets violate whatever made the server send them.
// A cause without a row has no such statement: a will that does not arrive was either never published,
// or published and then lost.
var broadRules = func() map[string]rule {
	rules := map[string]rule{
		lostOffline.cause:       lostMessage,
		dollarMatched.cause:     undueDelivery,
		overlapIdentifier.cause: identifierMissing,
		dupForwarded.cause:      dupForwarded,
	}
	for _, r := range []rule{
		lostMessage, sharedLost, strayDelivery, undueDelivery, ownMessage, qosTooHigh, qosTooLow, overlapQoS,
		identifierMissing, notRetransmitted, pubrelNotSentAgain, identifierChanged, retransmittedNoDup, outOfOrder,
		expiredDelivered, expiryNotReduced,
	} {
		rules[r.cause] = r
	}
	return rules
}()

// broad returns the key of the broad statement of a finding, or "".
func (f finding) broad() string {
	switch r := cmp.Or(f.certain, broadRules[f.cause]); {
	case f.warning:
	case f.on.V5() && r.v5 != "":
		return "v5/" + r.v5
	case !f.on.V5() && r.v311 != "":
		return "v311/" + r.v311
	}
	return ""
}
