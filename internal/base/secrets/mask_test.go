package secrets

import "testing"

func TestSecretsAreMasked(t *testing.T) {
	for _, c := range []struct{ command, output, want string }{
		{"npm start -- mqtt://h:1 --password Zq9SecretPw41", "> node e.js mqtt://h:1 --password Zq9SecretPw41", "> node e.js mqtt://h:1 --password ***"},
		{"c Zq9SecretPw41", "xZq9SecretPw41x WnE5U2VjcmV0UHc0MQ==", "x***x ***=="},
		{"c 1883 alice sesame", "['c', '1883', 'alice', 'sesame']", "['c', '1883', '***', '***']"},
		{"c -u al -P 1234", "login al al:1234 is invalid", "login *** ***:*** is invalid"},
		{"c --pass=sesame", "bad \x1b[31msesame\x1b[0m, sesame.", "bad \x1b[31m***\x1b[0m, ***."},
		{"c correct-horse", "got correct-horse", "got ***"},
		{"c -Psesame", "c -Psesame", "c -P***"},
		{`c "it's a \"pw\""`, `it's a "pw", 'it'\''s a "pw"', "it's a \"pw\""`, `***, '***', "***"`},
		{`c "${LOGIN:?}"`, "got fr0m-env", "got ***"},
		{"c", "got inherited1", "got ***"},
		{"PW=a1b2 c", "got a1b2", "got ***"},
		{`sh -c 'c --token "a b"'`, "got a b", "got ***"},
		{"c 'ws://al:pw@h/?sig=Ab12'", "ws://al:pw@h/?sig=Ab12 pw Ab12", "ws://***@h/?*** *** ***"},
		{"c --password $(cat pw.txt)", "c --password sesame -v", "c --password *** -v"},
		{"c abcd12345 12345wxyz", "abcd12345wxyz", "***"},
		{"c -P \xff\xfe1", "got \xff\xfe1", "got ***"},
		{"echo 'using Zq9SecretPw41'", "using Zq9SecretPw41", "using ***"},
	} {
		set := New([]string{"LOGIN=fr0m-env", "MQTT_PASSWORD=inherited1"})
		set.AddLine(c.command)
		if got := set.Mask(c.output); got != c.want {
			t.Errorf("%s: got %q, want %q", c.command, got, c.want)
		}
	}
}

func TestDiagnosticsStayReadable(t *testing.T) {
	for command, output := range map[string]string{
		"mosquitto -p 1883 -c missing.conf": "mosquitto: cannot open missing.conf for port 1883",
		"cd /; exec no-such-program2":       "sh: no-such-program2: not found",
		"go run ./broker serve -u broker":   "cannot serve\nexample.com/broker.(*Server).run()\nbroker.serve()",
		"java com.acme.Broker":              "at com.acme.Broker.read(Broker.java:7)",
		"python3 -u mask.go":                "File mask.go, line 3",
		"echo no such container; exit 4":    "no such container",
	} {
		set := New([]string{"USER=broker", "NO_TOKEN=3"})
		set.AddLine(command)
		if got := set.Mask(output); got != output {
			t.Errorf("%s: got %q, want %q", command, got, output)
		}
	}
}
