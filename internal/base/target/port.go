package target

import (
	"regexp"
	"strconv"
	"strings"
)

// AnyPort stands for a free port in the address and the hooks of a broker that mqttcheck starts.
const AnyPort = "{port}"

// HasAnyPort tells whether an address leaves its port to mqttcheck.
func HasAnyPort(url string) bool { return strings.Contains(url, ":"+AnyPort) }

// WithPort replaces AnyPort in an address or a command. It leaves the shell's ${port} alone.
func WithPort(text string, port int) string {
	return strings.NewReplacer("$"+AnyPort, "$"+AnyPort, AnyPort, strconv.Itoa(port)).Replace(text)
}

var portInURL = regexp.MustCompile(`^(\w+://[^/?]*:)\d+`)

// WithoutPort puts AnyPort back into the URL of an Address.
func WithoutPort(url string) string { return portInURL.ReplaceAllString(url, "${1}"+AnyPort) }
