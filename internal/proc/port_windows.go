package proc

import "net"

// tryBind fails if a server could not bind a TCP port of 127.0.0.1. Child processes do not inherit the socket.
func tryBind(port int) error {
	l, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	if err != nil {
		return err
	}
	return l.Close()
}
