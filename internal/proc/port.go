package proc

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// FreePort chooses among these ports. By default Linux, macOS and Windows use only higher ones for
// outgoing connections and for listeners on port 0.
const firstPort, portCount = 10000, 20000

// reservations keeps the sockets of reserve from the garbage collector, which would close them.
var reservations struct {
	sync.Mutex
	sockets []*net.UDPConn
}

// FreePort returns a TCP port of 127.0.0.1 for a server that starts later, or that restarts.
// Until this process ends, FreePort does not return the port again, here or in another process.
func FreePort() (int, error) {
	var err error
	start := rand.IntN(portCount)
	for i := range portCount {
		port := firstPort + (start+i)%portCount
		if err = reserve(port); err == nil {
			return port, nil
		}
	}
	return 0, fmt.Errorf("proc: no port is free: %w", err)
}

// reserve fails if a TCP port is reserved or in use. The UDP port with the same number serves as
// a lock: all processes see it, and the system releases it when its owner ends.
func reserve(port int) error {
	lock, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	if err != nil {
		return err
	}
	if err := tryBind(port); err != nil {
		_ = lock.Close()
		return err
	}
	reservations.Lock()
	defer reservations.Unlock()
	reservations.sockets = append(reservations.sockets, lock)
	return nil
}
