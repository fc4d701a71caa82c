package campaign

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
)

// TestCredentialsAreUsedAndNotTold fuzzes a broker that lets one user in.
func TestCredentialsAreUsedAndNotTold(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		login := &play.Login{Username: "gerda-the-fuzzer", Password: "not-to-be-told"}
		address := start(t, nw, reference.Options{
			Users: []core.User{{Name: login.Username, Password: login.Password}}, Defects: []string{"delivered-at-granted-qos"},
		})
		dir := t.TempDir()
		if err := os.Mkdir(FindingsDir(dir), 0o755); err != nil {
			t.Fatal(err)
		}
		o := Options{Address: address, Seed: 1, Most: 20, Dir: dir, Corpus: filepath.Join(dir, "corpus"), Shrink: generous}
		if _, err := run(t.Context(), o); err == nil {
			t.Error("it begins without credentials")
		}
		o.Login = login
		s, err := run(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		if s.Answers["CONNACK 00"] == 0 || s.Answers["CONNACK 05"]+s.Answers["CONNACK 86"] > s.Answers["CONNACK 00"]/10 {
			t.Errorf("the clients are not let in: %v", s.Answers)
		}
		err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			text, err := os.ReadFile(path)
			for _, secret := range []string{login.Username, login.Password} {
				if bytes.Contains(text, []byte(secret)) {
					t.Errorf("%s tells %s", path, secret)
				}
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
		f, err := finding.Load(filepath.Join(FindingsDir(dir), "model-qos-too-high.mqr"))
		if err != nil {
			t.Fatal(err)
		}
		r := ReplayOptions{Address: address, Login: login, Patience: generous, Times: 1}
		if again, err := Replay(t.Context(), f, r); err != nil || !again.Happened {
			t.Errorf("with the credentials it does not happen: %v", err)
		}
		r.Login = nil
		if _, err := Replay(t.Context(), f, r); err == nil {
			t.Error("it is played without credentials")
		}
	})
}

func TestAnEchoedPasswordIsHiddenInAnyEncoding(t *testing.T) {
	password := []byte("s3cret-word!")
	c := &campaign{o: Options{Login: &play.Login{Username: "ann", Password: string(password)}}}
	for _, form := range []string{string(password), hex.EncodeToString(password), base64.StdEncoding.EncodeToString(password)} {
		if got := c.hide("it said " + form); got != "it said ***" {
			t.Errorf("%s is shown as %q", form, got)
		}
	}
}
