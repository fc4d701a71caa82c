package defects

import (
	"cmp"
	"reflect"
)

// Replaces names the decisions of the server that the defect overrides: the fields of
// faults that it sets. Rules of format that are switched off add up, and are not named.
func (d Defect) Replaces() []string {
	changed := newFaults()
	usual := *changed
	d.apply(changed)
	return differing("", reflect.ValueOf(usual), reflect.ValueOf(*changed))
}

// differing returns the names of the fields in which two values of one type differ.
func differing(name string, a, b reflect.Value) []string {
	switch a.Kind() {
	case reflect.Struct:
		var names []string
		for i := range a.NumField() {
			field := a.Type().Field(i).Name
			names = append(names, differing(cmp.Or(decisionNames[field], field), a.Field(i), b.Field(i))...)
		}
		return names
	case reflect.Func, reflect.Map, reflect.Slice:
		if a.Pointer() == b.Pointer() {
			return nil
		}
	default:
		if a.Equal(b) {
			return nil
		}
	}
	return []string{name}
}

// decisionNames has the public name of each decision that is not that of its field.
var decisionNames = map[string]string{
	"Accepted":                    "connackLast",
	"AcceptsAnyAck":               "settlesByAny",
	"AcceptsAnyCredentials":       "letsEverybodyIn",
	"AcceptsBadFilter":            "takesBadFilter",
	"AcceptsEmptyClientID":        "refusesEmptyID",
	"AcceptsFailedAuth":           "believesFailure",
	"AcceptsOtherMethod":          "fitsMethod",
	"AcceptsRaisedExpiry":         "refusesRaisedExpiry",
	"AcceptsSharedNoLocal":        "refusesSharedNoLocal",
	"AcceptsUnknownMethod":        "refusesUnknownMethod",
	"Admission":                   "refuses",
	"AfterRefusal":                "afterRefusal",
	"AliasSet":                    "aliasGiven",
	"Announced":                   "announced",
	"AnswersMalformedConnect":     "answersBrokenConnect",
	"AssignedID":                  "assignedID",
	"Attached":                    "attached",
	"Connect":                     "connect",
	"ContinuesAuthOn":             "continues",
	"CountedSize":                 "countedSize",
	"Detached":                    "detached",
	"Discarded":                   "discarded",
	"DisconnectExpiry":            "disconnectExpiry",
	"DropsMessage":                "accepts",
	"DropsOffline":                "storesOffline",
	"DropsWillWithSession":        "endsWill",
	"DuplicatesWill":              "willCopies",
	"Encoded":                     "rawOutgoing",
	"ExceedsQuota":                "honoursReceiveMaximum",
	"ExpiresInFlight":             "expiresBegun",
	"ForgetsPubrec":               "remembersPubrec",
	"ForwardsQoS2Duplicates":      "takesRepeatsAsNew",
	"Frame":                       "skips",
	"GrantedQoS":                  "grantedQoS",
	"IgnoresAck":                  "finishes",
	"IgnoresAlias":                "notesAlias",
	"IgnoresDisconnectInAuth":     "mayLeave",
	"IgnoresExpiry":               "expiresMessages",
	"IgnoresIdentifiersAvailable": "enforcesIdentifiers",
	"IgnoresMaximumQoS":           "enforcesMaximumQoS",
	"IgnoresPermissions":          "enforcesPermissions",
	"IgnoresProblemInfo":          "honoursProblemInfo",
	"IgnoresPubrecCode":           "readsPubrecCode",
	"IgnoresReadPermissions":      "enforcesReading",
	"IgnoresRetainAvailable":      "enforcesRetainAvailable",
	"IgnoresSharedAvailable":      "enforcesShared",
	"IgnoresWildcardAvailable":    "enforcesWildcards",
	"Incoming":                    "incoming",
	"KeepsOldSubscription":        "replaces",
	"KeepsQuota":                  "returnsQuota",
	"KeepsReasonString":           "trimsReason",
	"KeepsReleasedID":             "releasesIncoming",
	"KeepsUserProperties":         "trimsUserProperties",
	"KeepsWillOnResume":           "cancelsWill",
	"LeavesOpen":                  "closesBehindBye",
	"LeavesWill":                  "leavesWill",
	"Malformed":                   "endsMalformed",
	"NextAlias":                   "nextAlias",
	"NextInQueue":                 "nextInQueue",
	"NoLocal":                     "local",
	"OmitsConnack":                "answersConnect",
	"OmitsDeniedAck":              "acknowledgesDenied",
	"OmitsIdleUnsuback":           "answersUselessUnsubscribe",
	"OmitsPubrel":                 "sendsPubrel",
	"OmitsSuback":                 "answersSubscribe",
	"OmitsUnknownPubcomp":         "answersUnknownRelease",
	"Outgoing":                    "outgoing",
	"ParseShared":                 "parsedShare",
	"Publication":                 "formed",
	"PublishesWill":               "publishesWill",
	"RaisesQuota":                 "capsQuota",
	"Redelivers":                  "handsOn",
	"RefusesAlias":                "refusesAlias",
	"RejectsClientID":             "takesClientID",
	"RetainedFound":               "retainedFor",
	"RetainedMatches":             "retainedMatches",
	"RetransmissionOrder":         "resendOrder",
	"RetransmitsBeyondQuota":      "limitsResends",
	"RetransmitsLive":             "reminds",
	"ReturnsQuotaAtPubrec":        "pubrecReturnsQuota",
	"ReusesPacketID":              "freeID",
	"SendsOversized":              "honoursPacketSize",
	"SendsRetained":               "sendsRetained",
	"SendsRetainedToShared":       "sharedGetsNoRetained",
	"SessionEnded":                "sessionEnded",
	"SessionExpiry":               "sessionExpiry",
	"SessionPresent":              "sessionPresent",
	"SetsUnsentAlias":             "aliasesOnlySent",
	"ShareID":                     "shareID",
	"ShareJoined":                 "sharedJoined",
	"ShareLeft":                   "sharedLeft",
	"ShareRecipients":             "sharedTakers",
	"Silence":                     "silence",
	"SkipsRetransmission":         "resends",
	"SkipsTakeover":               "takesOver",
	"SplitsOverlap":               "overlapCopies",
	"StartsClean":                 "startsClean",
	"StaysOpenAfterDisconnect":    "closesOnDisconnect",
	"StoredFilter":                "storedFilter",
	"SubscriptionID":              "keptIdentifier",
	"Subscriptions":               "subscribed",
	"SurvivesError":               "survives",
	"SurvivesFailedReauth":        "endsFailedReauthentication",
	"SurvivesMalformedConnect":    "endsBrokenConnect",
	"UnknownAlias":                "unknownAlias",
	"UnsubscribeFilters":          "unsubscribed",
	"UnsubscribeFinds":            "findSubscriptions",
	"Unsubscribed":                "unsubscribedFrom",
	"WillDelay":                   "willDelay",
	"dropsQoS1":                   "takesAsNew",
	"ignoresRetainAsPublished":    "honoursRetainAsPublished",
	"omitsRefusal":                "answersRefusal",
	"packetLimit":                 "exceeds",
	"pubcompID":                   "releaseID",
	"retainedFlag":                "welcomeRetain",
	"retainedQoS":                 "welcomeQoS",
	"skipsKeepAlive":              "restartsKeepAlive",
	"withholds":                   "passesOn",
}
