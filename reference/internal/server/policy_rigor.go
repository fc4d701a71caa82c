package server

import (
	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// Tolerate tells whether a packet that breaks a rule of format is accepted.
func (s *Server) Tolerate(r packet.Rule) bool {
	return s.Policy.Rigor == policy.RigorLenient && optionalChecks[r] || s.faults.Tolerated[r]
}

// optionalChecks are the rules of format that validation=lenient does not enforce. They exist in
// MQTT 5.0 only, which leaves the depth of validation to the server (section 4.13.1).
var optionalChecks = map[packet.Rule]bool{
	packet.RuleRetainHandling3:                        true,
	packet.RuleSubscribeSubscriptionIdentifierTwice:   true,
	packet.RuleSubscribeSubscriptionIDZero:            true,
	packet.RulePublishSubscriptionID:                  true,
	packet.RuleDisconnectSessionExpiryIntervalTwice:   true,
	packet.RuleDisconnectReasonStringTwice:            true,
	packet.RulePropertyNotForConnect:                  true,
	packet.RulePropertyNotForWill:                     true,
	packet.RulePropertyNotForPublish:                  true,
	packet.RulePropertyNotForAcks:                     true,
	packet.RulePropertyNotForSubscribe:                true,
	packet.RulePropertyNotForUnsubscribe:              true,
	packet.RulePropertyNotForDisconnect:               true,
	packet.RulePropertyNotForAuth:                     true,
	packet.RulePropertyUnknown:                        true,
	packet.RulePropertyShort:                          true,
	packet.RulePropertyLength:                         true,
	packet.RulePubackCode:                             true,
	packet.RulePubrecCode:                             true,
	packet.RulePubrelCode:                             true,
	packet.RulePubcompCode:                            true,
	packet.RuleConnectSessionExpiryIntervalTwice:      true,
	packet.RuleConnectReceiveMaximumTwice:             true,
	packet.RuleConnectMaximumPacketSizeTwice:          true,
	packet.RuleConnectTopicAliasMaximumTwice:          true,
	packet.RuleConnectRequestResponseInformationTwice: true,
	packet.RuleConnectRequestProblemInformationTwice:  true,
	packet.RuleConnectReceiveMaximumZero:              true,
	packet.RuleConnectMaximumPacketSizeZero:           true,
	packet.RuleRequestResponseInformationValue:        true,
	packet.RuleRequestProblemInformationValue:         true,
	packet.RuleAuthAuthenticationMethodTwice:          true,
	packet.RuleAuthAuthenticationDataTwice:            true,
	packet.RuleAuthReasonStringTwice:                  true,
	packet.RuleConnectAuthenticationMethodTwice:       true,
	packet.RuleConnectAuthenticationDataTwice:         true,
	packet.RuleAuthData:                               true,
	packet.RuleResponseTopic:                          true,
	packet.RulePublishPayloadFormatIndicatorTwice:     true,
	packet.RulePublishMessageExpiryIntervalTwice:      true,
	packet.RulePublishResponseTopicTwice:              true,
	packet.RulePublishCorrelationDataTwice:            true,
	packet.RulePublishContentTypeTwice:                true,
	packet.RulePublishPayloadFormatValue:              true,
	packet.RuleWillWillDelayIntervalTwice:             true,
	packet.RuleWillPayloadFormatIndicatorTwice:        true,
	packet.RuleWillMessageExpiryIntervalTwice:         true,
	packet.RuleWillContentTypeTwice:                   true,
	packet.RuleWillResponseTopicTwice:                 true,
	packet.RuleWillCorrelationDataTwice:               true,
	packet.RuleWillPayloadFormatValue:                 true,
	packet.RulePublishTopicAliasTwice:                 true,
	packet.RulePubackReasonStringTwice:                true,
	packet.RulePubrecReasonStringTwice:                true,
	packet.RulePubrelReasonStringTwice:                true,
	packet.RulePubcompReasonStringTwice:               true,
	packet.RuleResponseTopicEmpty:                     true,
	packet.RuleVarintBytes:                            true,
	packet.RuleShortestLength:                         true,
	packet.RuleShortestVarint:                         true,
}
