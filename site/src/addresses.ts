// Where the repository's files are on the site. A path starts at the repository's root.
import { join, posix } from 'node:path'

export const repository = join(import.meta.dirname, '../..')
/** What VitePress reads. */
export const source = join(repository, 'artifacts/site-source')
export const output = join(repository, 'artifacts/site')
export const home = 'docs/README.md'

export interface Target {
  readonly path: string
  readonly anchor: string
}

export const isPage = (path: string): boolean => path.endsWith('.md')

export const isForwarding = (markdown: string): boolean => markdown.startsWith('This page has moved to ')

/** What a link on a page names, or undefined if it leads to another host. */
export function targetOf(page: string, href: string): Target | undefined {
  if (/^([a-z][a-z\d+.-]*:|\/\/)/i.test(href)) return undefined
  const [file = '', anchor = ''] = href.split('#').map(decodeURIComponent)
  const path = file === '' ? page : posix.join(file.startsWith('/') ? '.' : posix.dirname(page), file)
  return { path: path.replace(/\/$/, ''), anchor }
}

/** Web servers, and the action that uploads the site, omit what starts with a dot. */
const visible = (path: string): string => path.replace(/(^|\/)\./g, '$1dot-')

/** A browser would download a source file, so it is served as text. */
export const addressOfFile = (path: string): string => visible(path) + (/\.(md|json|txt|png|jpg|gif|svg|gz|zip)$/.test(path) ? '' : '.txt')

/** A folder has a page that lists its files. */
export const addressOfFolder = (path: string): string => `${visible(path)}/index.md`
