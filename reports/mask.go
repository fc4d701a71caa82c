package reports

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
)

const masked = "***"

// MaskURL returns the URL without the user name and password in it, and without
// its query, in which some brokers take a token.
func MaskURL(raw string) string {
	return maskQuery(maskUser(raw))
}

func maskQuery(raw string) string {
	if before, query, ok := strings.Cut(raw, "?"); ok && query != "" && strings.Contains(before, "://") {
		return before + "?" + masked
	}
	return raw
}

func maskUser(raw string) string {
	scheme, rest, ok := strings.Cut(raw, "://")
	if !ok {
		return raw
	}
	end := strings.IndexAny(rest, "/?#")
	if end < 0 {
		end = len(rest)
	}
	// The last @ before the path: a password may hold one unescaped.
	at := strings.LastIndexByte(rest[:end], '@')
	if at < 0 {
		// A password with a slash in it is no valid URL, but still a secret.
		if at = strings.LastIndexByte(rest, '@'); at < 0 {
			return raw
		}
		if u, err := url.Parse(raw); err == nil && u.User == nil && (u.Port() != "" || strings.Contains(u.RawQuery, "@")) {
			return raw // an @ in the path or the query
		}
	}
	return scheme + "://" + masked + "@" + rest[at+1:]
}

// secretFlags are those whose value is a credential.
var secretFlags = []string{"-u", "-P", "--username", "--password", "--second-username", "--second-password", "--ws-header", "--start", "--stop", "--kill"}

// shortLogin matches -u and -P, also after switches, as in -qP.
var shortLogin = regexp.MustCompile(`^-[qv]*[uP]`)

// MaskCommand returns a command line of mqttcheck without credentials.
func MaskCommand(args []string) []string {
	out := make([]string, 0, len(args))
	for i := 0; i < len(args); i++ {
		arg := args[i]
		name, _, assigned := strings.Cut(arg, "=")
		short := shortLogin.FindString(arg)
		switch {
		case slices.Contains(secretFlags, arg) || short != "" && short == arg:
			out = append(out, arg)
			if i++; i < len(args) {
				out = append(out, standIn(arg))
			}
		case assigned && slices.Contains(secretFlags, name):
			out = append(out, name+"="+standIn(name))
		case short != "":
			out = append(out, short+masked)
		default:
			out = append(out, MaskURL(arg))
		}
	}
	return out
}

// standIn returns what is shown for the value of a secret flag. That of a hook goes to a
// shell when the line is pasted, which would make stars the name of some file and run that.
func standIn(flag string) string {
	if flag == "--start" || flag == "--stop" || flag == "--kill" {
		return "COMMAND"
	}
	return masked
}
