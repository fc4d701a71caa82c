# The rest of this file is the same for every fault.

import os
import random
import select
import socket
import string
import struct
import sys
import time

WAIT = 6  # seconds to wait for a packet that must arrive
QUIET = 2  # seconds to wait for a packet that must not arrive
MOST_BYTES = 16 << 20  # read from one connection

RUN = "".join(random.choices(string.ascii_lowercase, k=5)).encode()
TYPES = ("0 CONNECT CONNACK PUBLISH PUBACK PUBREC PUBREL PUBCOMP SUBSCRIBE SUBACK "
         "UNSUBSCRIBE UNSUBACK PINGREQ PINGRESP DISCONNECT AUTH").split()

clients = {}  # the latest connection of each client
connections = []
payloads = {}  # of the messages in flight, by client and Packet Identifier


class Fault(Exception):
    """The broker has failed a must or never."""


class SetUp(Exception):
    """The exchange did not get as far as its assertion."""


def fresh(value):
    return value.replace(b"{run}", RUN) if isinstance(value, bytes) else value


def text(value):
    return struct.pack(">H", len(value)) + value


def frame(first, body):
    length, n = b"", len(body)
    while n >= 128:
        length, n = length + bytes([n % 128 | 128]), n // 128
    return bytes([first]) + length + bytes([n]) + body


class Reader:
    """Reads the data types of MQTT. It raises EOFError if the data ends too soon."""

    def __init__(self, data):
        self.data, self.at = data, 0

    def left(self):
        return len(self.data) - self.at

    def take(self, n):
        if n > self.left():
            raise EOFError
        self.at += n
        return bytes(self.data[self.at - n:self.at])

    def byte(self):
        return self.take(1)[0]

    def uint16(self):
        return int.from_bytes(self.take(2), "big")

    def uint32(self):
        return int.from_bytes(self.take(4), "big")

    def varint(self):
        n = 0
        for shift in (0, 7, 14, 21):
            digit = self.byte()
            n |= (digit & 127) << shift
            if digit < 128:
                return n
        raise EOFError

    def string(self):
        return self.take(self.uint16())

    def pair(self):
        return self.string() + b":" + self.string()

    def properties(self):
        inner, found = Reader(self.take(self.varint())), []
        while inner.left():
            known = PROPERTIES.get(inner.varint())
            if not known:
                break
            found.append((known[0], getattr(inner, known[1])()))
        return found


def decode(kind, flags, r, five):
    """Returns the fields of a packet as pairs of name and value."""
    def properties():
        return r.properties() if five else []

    if kind == "CONNACK":
        return [("session-present", r.byte() & 1), ("code", r.byte())] + properties()
    if kind == "PUBLISH":
        found = [("topic", r.string()), ("qos", flags >> 1 & 3), ("dup", flags >> 3), ("retain", flags & 1)]
        if flags & 6:
            found.append(("id", r.uint16()))
        return found + properties() + [("payload", r.take(r.left()))]
    if kind in ("SUBACK", "UNSUBACK"):
        return [("id", r.uint16())] + properties() + [("code", code) for code in r.take(r.left())]
    if kind in ("PUBACK", "PUBREC", "PUBREL", "PUBCOMP", "DISCONNECT", "AUTH"):
        found = [("id", r.uint16())] if kind.startswith("PUB") else []
        found.append(("code", r.byte() if five and r.left() else 0))
        return found + (properties() if r.left() else [])
    return []


def values(fields, name):
    return [fresh(value) for other, value in fields if other == name]


class Connection:
    def __init__(self, name, level):
        self.name, self.level, self.unread, self.read_bytes = name, level, b"", 0
        self.packets, self.taken, self.aliases = [], set(), {}
        self.holds, self.held, self.closed, self.cut = False, [], False, False
        self.pings = 0
        try:
            self.socket = socket.create_connection(ADDRESS, WAIT)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        except OSError as error:
            if not connections:
                raise SetUp("cannot connect: %s" % error)
            self.closed = True
            self.log(" ", "cannot connect: %s" % error)

    def log(self, arrow, what):
        if self.name is not None:  # the clean-up is silent
            print("%-8s %s %s" % (self.name, arrow, what[:300]))

    def close(self):
        if not self.closed:
            self.socket.close()
            self.closed = True

    def write(self, data):
        if self.closed or self.cut:
            return
        self.pings += data == b"\xc0\0"
        self.log(">", "%s %s" % (TYPES[data[0] >> 4], "" if data[0] >> 4 == 1 else data[:40].hex()))
        try:
            self.socket.sendall(data)
        except OSError:
            pass  # the next read notices the close

    def read(self):
        try:
            data = self.socket.recv(65536)
        except OSError:
            data = b""
        if not data:
            self.closed = True
            self.log(" ", "the broker closed the connection")
        self.unread += data
        self.read_bytes += len(data)
        if self.read_bytes > MOST_BYTES:
            raise SetUp("the broker sends too much")
        while self.unread:
            r = Reader(self.unread)
            try:
                first, body = r.byte(), r.take(r.varint())
            except EOFError:
                return
            raw, self.unread = self.unread[:r.at], self.unread[r.at:]
            self.received(TYPES[first >> 4], first & 15, body, raw)

    def received(self, kind, flags, body, raw):
        try:
            fields = decode(kind, flags, Reader(body), self.level == 5)
        except EOFError:
            fields = []
        named = dict(fields)
        if kind == "PUBLISH" and "topic-alias" in named:
            topic = named["topic"] or self.aliases.get(named["topic-alias"], b"")
            self.aliases[named["topic-alias"]], fields[0] = topic, ("topic", topic)
        self.log("<", " ".join([kind] + ["%s=%r" % field for field in fields]))
        self.packets.append((kind, fields + [("flags", flags), ("size", len(raw)), ("bytes", raw)]))
        first = {("PUBLISH", 1): 0x40, ("PUBLISH", 2): 0x50, ("PUBREL", None): 0x70}.get((kind, named.get("qos")))
        if first and "id" in named:
            if kind == "PUBLISH":
                payloads[self.name, named["id"]] = named["payload"]
            if not self.holds:
                self.write(frame(first, struct.pack(">H", named["id"])))
            elif (first, named["id"]) not in self.held:
                self.held.append((first, named["id"]))

    def take(self, kind, fields=(), without=(), after=None, times=1):
        """Takes the first matching packets, if there are enough that no earlier step has taken."""
        if kind == "close":
            return self.closed and not self.cut
        found, due = [], after is None
        for i, (other, has) in enumerate(self.packets):
            same = all(values(fields, name) == values(has, name) for name, _ in fields)
            lacks = not any(values(has, name) for name in without)
            if due and other == kind and same and lacks and i not in self.taken:
                found.append(i)
            due = due or values(has, "payload") == [fresh(after)]
        if len(found) >= times:
            self.taken.update(found[:times])
        return len(found) >= times


def serve(seconds, done, on=None):
    """Reads from all connections until done() is true, one connection is closed, or the time is up."""
    end = time.monotonic() + seconds
    while not done():
        left = end - time.monotonic()
        if left <= 0 or on and on.closed:
            return False
        readers = {c.socket: c for c in connections if not c.closed}
        if not readers:
            time.sleep(left)
            continue
        for ready in select.select(list(readers), [], [], left)[0]:
            readers[ready].read()
    return True


def connect(name, level):
    clients[name] = Connection(name, level)
    connections.append(clients[name])


def with_login(data):
    """Adds the login from the environment to a CONNECT that has none."""
    user, password = (os.fsencode(os.environ.get("MQTTCHECK_" + name, "")) for name in ("USERNAME", "PASSWORD"))
    r = Reader(data)
    try:
        first, body = r.byte(), r.take(r.varint())
    except EOFError:
        return data
    if not user or first != 0x10 or r.left() or len(body) < 10 or body[:6] != text(b"MQTT") or body[7] & 0xc0:
        return data
    flags = body[7] | 0x80 | (0x40 if password else 0)
    return frame(first, body[:7] + bytes([flags]) + body[8:] + text(user) + (text(password) if password else b""))


def send(name, data):
    clients[name].write(with_login(fresh(data)))


def hold(name):
    clients[name].holds = True


def answer(name, packet, payload=None):
    """Sends an acknowledgement with the Packet Identifier of the message that has the payload, or of the oldest."""
    c = clients[name]

    def due():
        return [(first, number) for first, number in c.held
                if first == packet[0] and (payload is None or payloads.get((name, number)) == fresh(payload))]

    if not serve(WAIT, due, c):
        raise SetUp("%s has no message to answer with %s" % (name, TYPES[packet[0] >> 4]))
    first, number = due()[0]
    c.held.remove((first, number))
    kind = "PUBREL" if first == 0x70 else "PUBLISH"
    c.taken.update([i for i, (other, has) in enumerate(c.packets) if other == kind and ("id", number) in has][-1:])
    r = Reader(fresh(packet))
    r.byte()
    c.write(frame(first, struct.pack(">H", number) + r.take(r.varint())[2:]))


def pause(seconds):
    serve(seconds, lambda: False)


def fence(name):
    """Waits until the broker has read all that the client has sent."""
    c = clients[name]
    c.write(b"\xc0\0")
    serve(WAIT, lambda: sum(kind == "PINGRESP" for kind, _ in c.packets) >= c.pings, c)


def fin(name):
    c = clients[name]
    if not c.closed:
        c.log(" ", "ends the connection (FIN)")
        c.cut = True
        try:
            c.socket.shutdown(socket.SHUT_WR)
        except OSError:
            pass  # the broker was first
        serve(0.25, lambda: c.closed)
        c.socket.close()
        c.closed = True


def rst(name):
    c = clients[name]
    if not c.closed:
        c.log(" ", "resets the connection (RST)")
        c.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        c.socket.close()
        c.closed = c.cut = True


def arrives(name, seconds, *pattern, **options):
    c = clients[name]
    return serve(seconds, lambda: c.take(*pattern, **options), c)


def expect(name, *pattern, within=WAIT, **options):
    if not arrives(name, within, *pattern, **options):
        raise SetUp("%s did not get the %s that the exchange needs" % (name, pattern[0]))


def must(name, *pattern, within=WAIT, **options):
    if not arrives(name, within, *pattern, **options):
        raise Fault("%s did not get the %s that it must get" % (name, pattern[0]))


def never(name, *pattern, within=QUIET, **options):
    if arrives(name, within, *pattern, **options):
        raise Fault("%s got the %s that it must not get" % (name, pattern[0]))


def visit(client_id, packets):
    """Begins a clean Session, sends packets and disconnects. Returns the connection, or None if that failed."""
    level = connections[0].level
    c = Connection(None, level)
    connections.append(c)
    header = text(b"MQTT") + bytes([level, 2, 0, 60]) + (b"\0" if level == 5 else b"")
    c.write(with_login(frame(0x10, header + text(client_id))))
    try:
        served = serve(WAIT, lambda: c.take("CONNACK", [("code", 0)]), c)
        if served and packets:
            c.write(b"".join(packets) + b"\xc0\0")
            served = serve(WAIT, lambda: c.take("PINGRESP"), c)
    except SetUp:
        served = False
    c.write(b"\xe0\0")
    c.close()
    return c if served else None


def clean_up():
    """Also ends the Sessions that should have ended by themselves, because that may be the fault."""
    for c in connections:
        c.close()
    assigned = [name for c in connections for _, fields in c.packets[:1]
                for name in values(fields, "assigned-client-identifier")[:1]]
    for client_id in [fresh(name) for name in SESSIONS] + assigned:
        c = visit(client_id, [])
        if not c or ("session-present", 1) in c.packets[0][1]:
            print("The broker may still have the Session of %r." % client_id[:200])

    no_properties = b"\0" if connections[0].level == 5 else b""
    topics = [fresh(topic) for topic in RETAINED]
    if topics and visit(fresh(CLEANER), [frame(0x31, text(topic) + no_properties) for topic in topics]):
        filters = b"".join(text(topic) + b"\0" for topic in topics)
        c = visit(fresh(CLEANER), [frame(0x82, b"\0\1" + no_properties + filters)])
        topics = [topic for topic in topics if c and c.take("PUBLISH", [("topic", topic), ("retain", 1)])]
    for topic in topics:
        print("The broker may still have a retained message on %r." % topic[:200])


def main():
    try:
        exchange()
    except Fault as fault:
        print("\nFAULT: %s.\n%s" % (fault, ascii(FAULT)[1:-1]))
        return 1
    except Exception as error:  # only a fault may exit with 1
        print("\nSET-UP FAILED: %s" % error)
        return 2
    finally:
        if connections:
            clean_up()
    print("\nOK: the fault does not show.")
    return 0


if __name__ == "__main__":
    if len(sys.argv) != 3 or not sys.argv[2].isdecimal():
        print("usage: python3 %s HOST PORT" % sys.argv[0], file=sys.stderr)
        sys.exit(2)
    ADDRESS = (sys.argv[1], int(sys.argv[2]))
    sys.exit(main())
