package wire

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

const (
	// shortSecret is the length below which a secret counts only as a word of its own:
	// it is part of other words by chance.
	shortSecret = 6
	// longestWord is the length up to which a secret of letters may be a word of the
	// sentences that checks write.
	longestWord = 15
	// fragment is how much of either end of a long secret is enough to recognise it:
	// a broker may echo only a part.
	fragment = 12
)

// distinctive tells whether a secret can be masked wherever it occurs. Masking
// "password" or "5" in a sentence would show what it is.
func distinctive(secret string) bool {
	notLetter := func(c rune) bool { return !letter(c) }
	return len(secret) > longestWord || len(secret) >= shortSecret && strings.ContainsFunc(secret, notLetter)
}

func letter(c rune) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

func alphanumeric(c byte) bool { return letter(rune(c)) || c >= '0' && c <= '9' }

// inWord tells whether a position of a text is between two letters or digits.
func inWord(text string, at int) bool {
	return at > 0 && at < len(text) && alphanumeric(text[at-1]) && alphanumeric(text[at])
}

// encodings returns the forms that a secret has in a text, other than the plain one.
func encodings(secret string) []string {
	b, quoted := []byte(secret), strconv.Quote(secret)
	forms := []string{
		quoted[1 : len(quoted)-1], url.QueryEscape(secret), url.PathEscape(secret),
		hex.EncodeToString(b), fmt.Sprintf("%X", b), fmt.Sprintf("% x", b), fmt.Sprintf("% X", b),
	}
	for _, padded := range []*base64.Encoding{base64.StdEncoding, base64.URLEncoding} {
		bare := padded.WithPadding(base64.NoPadding)
		forms = append(forms, padded.EncodeToString(b), bare.EncodeToString(b))
		// As part of something longer, such as user:password, at each alignment.
		for skip := 0; skip < 3 && len(b)-skip >= 3; skip++ {
			if groups := b[skip : skip+(len(b)-skip)/3*3]; len(b) >= shortSecret {
				forms = append(forms, bare.EncodeToString(groups))
			}
		}
	}
	slices.Sort(forms)
	return slices.DeleteFunc(slices.Compact(forms), func(form string) bool { return form == secret })
}

// needle is a sign of a secret in something that a broker sent.
type needle struct {
	text string
	word bool // it counts only as a word of its own
	sent bool // the check has it in a message or filter of its own
}

func needlesOf(secrets []string) []needle {
	var list []needle
	for _, secret := range secrets {
		parts := []string{secret}
		if len(secret) > 2*fragment {
			parts = []string{secret[:fragment], secret[len(secret)-fragment:]}
		}
		for _, part := range parts {
			for _, text := range append(encodings(part), part) {
				list = append(list, needle{text: text, word: len(secret) < shortSecret})
			}
		}
	}
	return list
}

// in tells whether the needle is in a text.
func (n needle) in(text string) bool {
	for from := 0; ; from++ {
		i := strings.Index(text[from:], n.text)
		if i < 0 {
			return false
		}
		if from += i; !n.word || !inWord(text, from) && !inWord(text, from+len(n.text)) {
			return true
		}
	}
}
