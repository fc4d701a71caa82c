package fields

import (
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const userProperty = "user-property"

// Encoding is the data type of a property [section 1.5 of MQTT 5.0].
type Encoding string

// The encodings. Binary Data is encoded like a string.
const (
	Byte   Encoding = "byte"
	Uint16 Encoding = "uint16"
	Uint32 Encoding = "uint32"
	Varint Encoding = "varint"
	String Encoding = "string"
	Pair   Encoding = "pair"
)

// Property is a property of MQTT 5.0. Its name is that of the specification, in lower case with hyphens.
type Property struct {
	ID       wire.PropertyID
	Name     string
	Encoding Encoding

	kind kind
	will bool // it is a Will Property
}

// Properties lists all properties.
var Properties = slices.Concat(
	encoded(Byte, oneByte, wire.PayloadFormatIndicator, wire.RequestProblemInformation, wire.RequestResponseInformation,
		wire.MaximumQoS, wire.RetainAvailable, wire.WildcardSubscriptionAvailable, wire.SubscriptionIdentifierAvailable,
		wire.SharedSubscriptionAvailable),
	encoded(Uint16, twoBytes, wire.ServerKeepAlive, wire.ReceiveMaximum, wire.TopicAliasMaximum, wire.TopicAlias),
	encoded(Uint32, fourBytes, wire.MessageExpiryInterval, wire.SessionExpiryInterval, wire.WillDelayInterval,
		wire.MaximumPacketSize),
	encoded(Varint, varint, wire.SubscriptionIdentifier),
	encoded(String, shortText, wire.ContentType, wire.ResponseTopic, wire.CorrelationData, wire.AssignedClientIdentifier,
		wire.AuthenticationMethod, wire.AuthenticationData, wire.ResponseInformation, wire.ServerReference,
		wire.ReasonString),
	encoded(Pair, shortText, wire.UserProperty),
)

func encoded(e Encoding, k kind, ids ...wire.PropertyID) (list []Property) {
	for _, id := range ids {
		name := strings.ToLower(strings.ReplaceAll(id.String(), " ", "-"))
		list = append(list, Property{ID: id, Name: name, Encoding: e, kind: k})
	}
	return list
}

var propertyByName, propertyNames, willPropertyNames = indexProperties()

func indexProperties() (byName map[string]Property, names, willNames []string) {
	byName = map[string]Property{}
	for _, p := range Properties {
		byName[p.Name] = p
		names = append(names, p.Name)
		p.will = true
		byName[willName(p.Name)] = p
		willNames = append(willNames, willName(p.Name))
	}
	return byName, names, willNames
}

func willName(name string) string { return "will-" + strings.TrimPrefix(name, "will-") }

// IsProperty tells whether the field is a property or a Will Property.
func (f Field) IsProperty() bool {
	_, is := propertyByName[f.Name]
	return is
}

// with returns the property with the value of a field.
func (p Property) with(f Field) wire.Property {
	switch p.Encoding {
	case Pair:
		name, value, _ := strings.Cut(f.Value, ":")
		return wire.Property{ID: p.ID, Pair: [2]string{name, value}}
	case String: // the encoder takes the one that fits
		return wire.Property{ID: p.ID, Str: f.Value, Bin: []byte(f.Value)}
	}
	return wire.Property{ID: p.ID, Int: f.number()}
}

// ofProperties returns the fields of the known properties.
func ofProperties(ps wire.Properties, will bool) (l List) {
	for _, p := range ps {
		for _, known := range Properties {
			if known.ID != p.ID {
				continue
			}
			f := Field{known.Name, strconv.FormatUint(uint64(p.Int), 10)}
			switch known.Encoding {
			case Pair:
				f.Value = p.Pair[0] + ":" + p.Pair[1]
			case String:
				f.Value = p.Str + string(p.Bin)
			}
			if will {
				f.Name = willName(f.Name)
			}
			l = append(l, f)
		}
	}
	return l
}
