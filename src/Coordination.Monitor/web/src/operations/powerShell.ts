// The server writes commands for a POSIX shell, and only the browser knows the reader's system. PowerShellCommand.cs does the same for terminals.

/** A quoted word, a word with invisible characters, or a bare word that PowerShell would read as a variable or split as a parameter. */
const word = /((?:'[^']*'|\\')+)|"\$\(printf '([^']*)'\)(\n*)"|(?<= )(?:@|-[^- ])[^ ]*/g

function fromOctal(text: string): string {
  const bytes = (text.match(/\\[0-7]{3}|./g) ?? []).map(one => (one.length === 1 ? one.charCodeAt(0) : parseInt(one.slice(1), 8)))
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(Uint8Array.from(bytes))
}

// PowerShell takes typographic apostrophes for quotes too.
const quoted = (value: string): string =>
  /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u.test(value)
    ? `"${value.replace(/[^A-Za-z0-9 .:/-]/g, unit => `$([char]${unit.charCodeAt(0)})`)}"`
    : `'${value.replace(/['\u2018-\u201b]/g, '$&$&')}'`

export const forPowerShell = (command: string): string =>
  command.replace(word, (bare: string, inQuotes?: string, octal?: string, feeds?: string) => {
    if (octal !== undefined) return quoted(fromOctal(octal) + feeds)
    return quoted(inQuotes?.replace(/'([^']*)'|\\(')/g, '$1$2') ?? bare)
  })
