// Package capture writes an exchange between clients and a broker as a pcapng file
// for Wireshark.
//
// Only the MQTT bytes and the intervals between them are real. The IP and TCP headers are made up,
// with the broker on port 1883, so that Wireshark dissects the bytes as MQTT whatever
// the transport was.
package capture

import (
	"io"
	"net"
	"time"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"github.com/gopacket/gopacket/pcapgo"
)

// Segment is what one side sent at one time.
type Segment struct {
	At         time.Time
	Connection int // from 0
	FromBroker bool
	Bytes      []byte
	Size       int // on the wire; Bytes may be only the beginning
	FIN, RST   bool
	Comments   []string
}

const (
	brokerPort = 1883
	firstPort  = 49152 // the first of the dynamic ports
	maxSegment = 65535 - 40
)

// Addresses that RFC 5737 reserves for documentation.
var brokerIP, clientIP = net.IP{192, 0, 2, 1}, net.IP{198, 51, 100, 1}

// Write writes the segments, with a comment on the whole file.
func Write(w io.Writer, comment string, segments []Segment) error {
	file, err := pcapgo.NewNgWriterInterface(w,
		pcapgo.NgInterface{Name: "mqttcheck", LinkType: layers.LinkTypeRaw, TimestampResolution: 9},
		pcapgo.NgWriterOptions{SectionInfo: pcapgo.NgSectionInfo{Application: "mqttcheck", Comment: comment}})
	if err != nil {
		return err
	}
	sent := map[direction]uint32{}
	for _, s := range segments {
		frame, length, err := s.frame(sent)
		if err != nil {
			return err
		}
		info := gopacket.CaptureInfo{Timestamp: s.At, CaptureLength: len(frame), Length: length}
		if err := file.WritePacketWithOptions(info, frame, pcapgo.NgPacketOptions{Comments: s.Comments}); err != nil {
			return err
		}
	}
	return file.Flush()
}

// direction is one half of a connection.
type direction struct {
	connection int
	fromBroker bool
}

// frame returns the IP packet of a segment as far as its bytes were recorded, and its
// whole length. It advances the sequence number in sent.
func (s Segment) frame(sent map[direction]uint32) (frame []byte, length int, err error) {
	out, back := direction{s.Connection, s.FromBroker}, direction{s.Connection, !s.FromBroker}
	ip := &layers.IPv4{Version: 4, TTL: 64, Protocol: layers.IPProtocolTCP, SrcIP: clientIP, DstIP: brokerIP}
	tcp := &layers.TCP{
		SrcPort: layers.TCPPort(firstPort + s.Connection%(65536-firstPort)), DstPort: brokerPort,
		Seq: 1 + sent[out], Ack: 1 + sent[back], ACK: true, PSH: len(s.Bytes) > 0, FIN: s.FIN, RST: s.RST, Window: 65535,
	}
	if s.FromBroker {
		ip.SrcIP, ip.DstIP, tcp.SrcPort, tcp.DstPort = ip.DstIP, ip.SrcIP, tcp.DstPort, tcp.SrcPort
	}
	if err := tcp.SetNetworkLayerForChecksum(ip); err != nil {
		return nil, 0, err
	}
	size := max(s.Size, len(s.Bytes))
	payload := make([]byte, min(size, maxSegment))
	unrecorded := len(payload) - copy(payload, s.Bytes)
	b := gopacket.NewSerializeBuffer()
	if err := gopacket.SerializeLayers(b, gopacket.SerializeOptions{FixLengths: true, ComputeChecksums: true}, ip, tcp, gopacket.Payload(payload)); err != nil {
		return nil, 0, err
	}
	if sent[out] += uint32(size); s.FIN {
		sent[out]++
	}
	length = len(b.Bytes())
	return b.Bytes()[:length-unrecorded], length, nil
}
