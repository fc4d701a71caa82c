package finding

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"unicode/utf16"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func sample() File {
	return File{
		Oracle: "crash", Key: "no-connection", About: "the broker takes no connection", Broker: "mqtt://127.0.0.1:1883", Seed: "1/77", Prefix: "p",
		Script:   script.Script{{Op: script.Open, Version: wire.V5}, {Op: script.Send, Bytes: []byte{0x82, 0}}},
		Observed: "panic: index out of range",
	}
}

func TestFileIsReadBack(t *testing.T) {
	got, err := Read(bytes.NewReader(sample().Format()))
	if err != nil || !reflect.DeepEqual(got, sample()) {
		t.Errorf("read back %+v, %v", got, err)
	}
}

func TestALargeStepIsReadBack(t *testing.T) {
	f := sample()
	f.Script[1].Bytes = bytes.Repeat([]byte{0, 4}, 1<<19) // neither runs nor text
	got, err := Read(bytes.NewReader(f.Format()))
	if err != nil || !reflect.DeepEqual(got, f) {
		t.Errorf("of %d bytes %d are read back, %v", f.Script.Size(), got.Script.Size(), err)
	}
}

func TestWhatABrokerSaidStaysOnItsLine(t *testing.T) {
	f := sample()
	f.About = "bad\n-- script --\nA rst\x1b[31m"
	got, err := Read(bytes.NewReader(f.Format()))
	if err != nil || len(got.Script) != 2 || strings.ContainsAny(got.About, "\n\x1b") {
		t.Errorf("read back %+v, %v", got, err)
	}
}

func TestBrokenFilesAreExplained(t *testing.T) {
	for text, want := range map[string]string{
		"":                           "not an mqttcheck script",
		"{}":                         "not an mqttcheck script",
		"mqttcheck-replay 4":         "a later version",
		title + " 1":                 "is missing",
		title + " 1\noracle crash\n": "not a header",
		title + " 1\noracle: crash\n-- script --\nA dance\n": "line 4",
		title + " 1\noracle: crash\n-- script --\n":          "empty",
		title + " 1\n" + strings.Repeat("#\n", maxHeader):    "longer",
	} {
		if _, err := Read(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: %v, want %q in it", text, err, want)
		}
	}
}

func TestAFileThatIsTooLongIsNotReadInPart(t *testing.T) {
	long := append(sample().Format(), make([]byte, maxFile)...)
	if _, err := Read(bytes.NewReader(long)); err == nil || !strings.Contains(err.Error(), "the file is longer") {
		t.Errorf("the error is %v", err)
	}
}

func TestAnotherKindOfFileIsRefusedByItsBeginning(t *testing.T) {
	r := io.MultiReader(bytes.NewReader(make([]byte, 1<<16)), iotest.ErrReader(errors.New("read too far")))
	if _, err := Read(r); err == nil || !strings.Contains(err.Error(), "not an mqttcheck script") {
		t.Errorf("the error is %v", err)
	}
}

func TestFilesAsEditorsSaveThemAreRead(t *testing.T) {
	text := string(sample().Format())
	wide := func(order binary.AppendByteOrder) string {
		var b []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"))) {
			b = order.AppendUint16(b, unit)
		}
		return string(b)
	}
	for name, saved := range map[string]string{
		"CRLF":          strings.ReplaceAll(text, "\n", "\r\n"),
		"CR":            strings.ReplaceAll(text, "\n", "\r"),
		"BOM":           "\ufeff" + text,
		"UTF-16 LE":     wide(binary.LittleEndian),
		"UTF-16 BE":     wide(binary.BigEndian),
		"blank lines":   "\n\n" + strings.ReplaceAll(text, "\n", "\n\n"),
		"indented":      " " + strings.Replace(text, "\n", "\n ", strings.Count(text, "\n")-2),
		"no last break": strings.TrimSpace(text),
	} {
		if got, err := Read(strings.NewReader(saved)); err != nil || !reflect.DeepEqual(got, sample()) {
			t.Errorf("%s: read %+v, %v", name, got, err)
		}
	}
}

func TestASmallerFindingReplacesALargerOne(t *testing.T) {
	dir := t.TempDir()
	large := sample()
	large.Script = append(large.Script, script.Step{Op: script.Send, Bytes: make([]byte, 100)})
	for _, f := range []File{large, sample(), large} {
		if _, err := f.Save(dir); err != nil {
			t.Fatal(err)
		}
	}
	got, err := Load(filepath.Join(dir, sample().Name()))
	if err != nil || len(got.Script) != 2 {
		t.Errorf("%d steps are kept, %v", len(got.Script), err)
	}
	if list, _ := os.ReadDir(dir); len(list) != 1 {
		t.Errorf("%d files in the folder", len(list))
	}
}

// FuzzRead holds that reading never panics and that what is read is written so
// that it reads the same.
func FuzzRead(f *testing.F) {
	f.Add(sample().Format())
	f.Add([]byte(title + " 3\nabout: x\nc > CONNECT\nrepeat 2\nc must PUBLISH payload=m{n}\nend"))
	f.Add([]byte(title + " 1\nminimised: no\n-- script --\nA > \"x\" 61*9\n-- observed --\nx"))
	f.Fuzz(func(t *testing.T, b []byte) {
		one, err := Read(bytes.NewReader(b))
		// One word can stand for more bytes than are read back in the time that the engine gives.
		if err != nil || one.Script.Size() > 1<<16 {
			return
		}
		two, err := Read(bytes.NewReader(one.Format()))
		if err != nil || len(two.Script) != len(one.Script) || two.Key != oneLine(one.Key) || two.Minimised != Minimised(oneLine(string(one.Minimised))) {
			t.Fatalf("%v\n%q\n%q", err, one.Format(), two.Format())
		}
	})
}

func TestFindingsThatAreSavedAtOnceKeepTheirFiles(t *testing.T) {
	const findings = 16
	for range 20 {
		dir := t.TempDir()
		var saves sync.WaitGroup
		for i := range findings {
			f := sample()
			f.ID = strings.Repeat("x", i+1)
			saves.Go(func() {
				if _, err := f.Save(dir); err != nil {
					t.Error(err)
				}
			})
		}
		saves.Wait()
		if files, _ := filepath.Glob(filepath.Join(dir, "*"+Extension)); len(files) != findings {
			t.Fatalf("%d findings have %d files", findings, len(files))
		}
	}
}

func TestAScriptNeedsNoHeaderAndKnowsItsLines(t *testing.T) {
	for _, version := range []string{"1", "2", "3"} {
		f, err := Read(strings.NewReader("mqttcheck-replay " + version + "\n\nA open 5\n# a comment\nA fence\n"))
		if err != nil || len(f.Script) != 2 || f.Script[0].Line != 3 || f.Script[1].Line != 5 {
			t.Errorf("format %s is read as %#v, %v", version, f.Script, err)
		}
	}
}

func TestFormat3IsReadInEachEncodingAndLetterCase(t *testing.T) {
	const text = "\ufeffMQTTCHECK-REPLAY 3\r\nABOUT: x\r\nSub > connect\r\nSUB Must Publish Payload=é\r\n"
	wide := []byte{}
	for _, r := range text {
		wide = append(wide, byte(r), byte(r>>8))
	}
	for name, data := range map[string]string{"UTF-8": text, "UTF-16": string(wide)} {
		f, err := Read(strings.NewReader(data))
		if want := "sub > CONNECT v=5\nsub must PUBLISH payload=\"\\u00e9\"\n"; err != nil || f.About != "x" || f.Script.Text() != want {
			t.Errorf("%s is read as\n%s%v", name, f.Script.Text(), err)
		}
	}
}

func TestAnEditedFindingIsKept(t *testing.T) {
	dir := t.TempDir()
	large := sample()
	large.Script = append(large.Script, script.Step{Op: script.Send, Bytes: make([]byte, 100)})
	path, err := large.Save(dir)
	if err != nil {
		t.Fatal(err)
	}
	saved, _ := os.ReadFile(path)
	edited := append(saved, "# my note\n"...)
	if err := os.WriteFile(path, edited, 0o644); err != nil {
		t.Fatal(err)
	}

	same, err := large.Save(dir)
	if err != nil || same != path {
		t.Errorf("the same script is saved as %s, %v", same, err)
	}
	beside, err := sample().Save(dir)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := Load(beside); err != nil || len(got.Script) != len(sample().Script) {
		t.Errorf("the smaller script has %d steps, %v", len(got.Script), err)
	}
	if got, _ := os.ReadFile(path); !bytes.Equal(got, edited) {
		t.Errorf("the edited file has become\n%s", got)
	}
}
