package target

import (
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
)

const unix = "unix"

// maxSocketPath is the longest path of a socket that Linux takes.
const maxSocketPath = 107

// Unix tells whether the transport is a Unix socket.
func (a Address) Unix() bool { return a.Scheme == unix }

// parseUnix reads what follows unix://, which is [USER:PASSWORD@]PATH.
func parseUnix(text, rest string) (Address, error) {
	const form = "write unix:///PATH/OF/THE/SOCKET"
	u, err := url.Parse("unix://" + rest)
	if err != nil || u.Host+u.Path == "" || strings.ContainsAny(rest, "?#") || strings.ContainsAny(u.Host, ":[") || printable(u.Path) != u.Path {
		return Address{}, fmt.Errorf("%s is not a valid address: %s", shown(text), form)
	}
	a := Address{Scheme: unix, Username: u.User.Username(), HasUsername: u.User.Username() != ""}
	a.Password, a.HasPassword = u.User.Password()
	if a.Host, err = filepath.Abs(u.Host + u.Path); err != nil {
		return Address{}, fmt.Errorf("%s: %w: %s", shown(text), err, form)
	}
	switch {
	case a.HasPassword && !a.HasUsername:
		return Address{}, fmt.Errorf("%s has a password and no user name: write unix://USER:PASSWORD@/PATH", shown(text))
	case len(a.Host) > maxSocketPath:
		return Address{}, fmt.Errorf("%s: the path of a socket has at most %d bytes: use a shorter one, or a symbolic link", shown(text), maxSocketPath)
	}
	return a, nil
}
