// Names the program's code, for the registry and for the steps that it holds.

import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'

const CODE = /\.[cm]?[jt]sx?$/
/** Ends the search if the program lies in a folder such as the user's home. */
const MAX_ENTRIES = 10_000

/** Returns the stated build, or a digest of the code files in the entry's package. Node.js does not list the modules that it has loaded. */
export function programBuild(entry: string | undefined = process.argv[1]): string | undefined {
  const stated = process.env.COORDINATION_BUILD?.trim()
  if (stated || !entry) return stated || undefined
  // `node main` names no file.
  const main = unlessUnreadable(() => realpathSync(entry)) ?? entry
  const files = new Set([main, ...codeFilesIn(packageOf(dirname(main)) ?? dirname(main))])
  const digests = [...files].flatMap(file => unlessUnreadable(() => digestOf(codeOf(file))) ?? [])
  return digests.length > 0 ? `code-${digestOf(digests.toSorted().join('')).slice(0, 12)}` : undefined
}

function packageOf(folder: string): string | undefined {
  if (existsSync(join(folder, 'package.json'))) return folder
  return dirname(folder) === folder ? undefined : packageOf(dirname(folder))
}

/** Yields the shallowest first. It enters neither dependencies, hidden folders nor links. */
function* codeFilesIn(root: string): Generator<string> {
  const folders = [root]
  let seen = 0
  for (const folder of folders) {
    const entries = unlessUnreadable(() => readdirSync(folder, { withFileTypes: true })) ?? []
    for (const entry of entries.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
      if (++seen > MAX_ENTRIES) return
      if (entry.name.startsWith('.') || entry.name === 'node_modules') continue
      if (entry.isDirectory()) folders.push(join(folder, entry.name))
      else if (entry.isFile() && CODE.test(entry.name)) yield join(folder, entry.name)
    }
  }
}

/** Git may check the same code out with either line end. */
function codeOf(file: string): Buffer {
  return Buffer.from(readFileSync(file, 'latin1').replaceAll('\r\n', '\n'), 'latin1')
}

function digestOf(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex')
}

function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
