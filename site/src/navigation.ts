// The menus of the site, from docs/README.md and the first pages of the API references.
import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import type { DefaultTheme } from 'vitepress'
import { addressOfFile, addressOfFolder, home, isPage, source, targetOf } from './addresses.ts'
import { outlineOf } from './markdown.ts'
import { menuOf, type Entry, type Group } from './menu.ts'

const read = (page: string): string => readFileSync(join(source, page), 'utf8')
const entry = (text: string, path: string): Entry => ({ text, path, anchor: '', topics: '' })

export const addressOf = (path: string): string =>
  existsSync(join(source, addressOfFolder(path))) ? addressOfFolder(path) : addressOfFile(path)

export function linkTo(path: string, anchor: string): string {
  const address = path === home ? 'index.md' : addressOf(path)
  return `/${address}${anchor && isPage(path) ? `#${anchor}` : ''}`
}

/** A reference's first page, and the namespaces or modules that it lists. */
function groupOf({ text, path }: Entry): Group {
  const { headings, links } = outlineOf(read(path))
  const inHeadings = links.filter(link => headings.some(heading => heading.line === link.line))
  const parts = (inHeadings.length > 0 ? inHeadings : links).map(link => entry(link.text, targetOf(path, link.href)?.path ?? ''))
  return { text, entries: [entry('Contents', path), ...parts], groups: [] }
}

const item = ({ text, path, anchor }: Entry): { text: string; link: string } => ({ text, link: linkTo(path, anchor) })

function sidebarOf({ text, entries, groups }: Group, collapsed: boolean): DefaultTheme.SidebarItem {
  // VitePress gives only a page's link the site's path, so the menus have no JSON documents.
  const pages = entries.filter(({ path }) => isPage(addressOf(path)))
  return { text, collapsed, items: [...pages.map(item), ...groups.map(group => sidebarOf(group, true))] }
}

const manual = menuOf(home, read(home))
const project = [entry('Overview', 'README.md'), entry('Changes', 'CHANGELOG.md'), entry('Security', 'SECURITY.md')]
const references = [
  entry('C#', 'api/csharp/README.md'),
  entry('Python', 'api/python/README.md'),
  entry('TypeScript', 'api/typescript/README.md'),
]
const api: Group = { text: 'API reference', entries: [], groups: references.map(groupOf) }

export const allSections: Group[] = [...manual, api, { text: 'Optional', entries: project, groups: [] }]

const pagesOf = ({ entries, groups }: Group): string[] => [...entries.map(({ path }) => addressOf(path)), ...groups.flatMap(pagesOf)]
const inMenu = new Set(['index.md', home, ...[...manual, api].flatMap(pagesOf)])
export const isInMenu = (page: string): boolean => inMenu.has(page)

export const nav: DefaultTheme.NavItem[] = [
  { text: 'Manual', link: '/', activeMatch: '^/(docs/|$)' },
  { text: api.text, items: references.map(item), activeMatch: '^/api/' },
  ...project.map(item),
]

export const sidebar: DefaultTheme.SidebarMulti = Object.fromEntries([
  ['/', [...manual, { ...api, entries: references, groups: [] }].map((section, index) => sidebarOf(section, index > 1))],
  ...references.map(({ path, text }) => [`/${posix.dirname(path)}/`, api.groups.map(group => sidebarOf(group, group.text !== text))]),
])
