package target

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxPrefix bounds the bytes of a prefix, so that packets keep their ordinary size.
const maxPrefix = 256

// Prefixes validates --topic-prefix and --id-prefix. A topic prefix consists of whole
// levels, and is returned with a slash at its end. An empty one stays empty.
func Prefixes(topic, id string) (topicPrefix, idPrefix string, err error) {
	if err := vetPrefix("--topic-prefix", topic); err != nil {
		return "", "", err
	}
	if err := vetPrefix("--id-prefix", id); err != nil {
		return "", "", err
	}
	switch at := strings.IndexAny(topic, "+#"); {
	case at > 0:
		return "", "", fmt.Errorf("--topic-prefix %q has a wildcard: write only the levels that all topics begin with, such as %q", topic, topic[:at])
	case at == 0:
		return "", "", fmt.Errorf("--topic-prefix %q has a wildcard: write only the levels that all topics begin with, such as bench/", topic)
	case strings.HasPrefix(topic, "$"):
		return "", "", fmt.Errorf("--topic-prefix %q begins with $, which marks the broker's own topics: write a prefix such as bench/", topic)
	case topic != "" && !strings.HasSuffix(topic, "/"):
		topic += "/"
	}
	return topic, id, nil
}

// vetPrefix finds what a broker may close the connection for in any string. [v5/1.5.4]
func vetPrefix(flag, prefix string) error {
	disallowed := func(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Noncharacter_Code_Point, r) }
	switch {
	case len(prefix) > maxPrefix:
		return fmt.Errorf("%s has %d bytes: write one of at most %d", flag, len(prefix), maxPrefix)
	case !utf8.ValidString(prefix) || strings.ContainsFunc(prefix, disallowed):
		return fmt.Errorf("%s %q is not a valid MQTT string: write it in UTF-8, without control characters", flag, prefix)
	}
	return nil
}
