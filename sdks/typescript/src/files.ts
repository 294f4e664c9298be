import { readFileSync } from 'node:fs'

/** Reads UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes. */
export function readText(path: string | URL): string {
  const content = readFileSync(path)
  const mark = content.toString('hex', 0, 2)
  if (mark === 'feff') content.subarray(0, content.length & ~1).swap16()
  return content.toString(mark === 'fffe' || mark === 'feff' ? 'utf16le' : 'utf8').replace(/^\uFEFF/, '')
}
