// Reads a table of contents, such as docs/README.md, for the sidebar and for llms.txt.
import { targetOf, type Target } from './addresses.ts'
import { outlineOf } from './markdown.ts'

export interface Entry extends Target {
  readonly text: string
  /** What follows the link in its row or item. */
  readonly topics: string
}

export interface Group {
  readonly text: string
  readonly entries: Entry[]
  readonly groups: Group[]
}

/** A section for each `##`, a group in it for each `###`, and in them the first link to each target. */
export function menuOf(page: string, markdown: string): Group[] {
  const { headings, links } = outlineOf(markdown)
  const lines = markdown.split('\n')
  const sections: Group[] = []
  const listed = new Set<string>()
  for (const item of [...headings, ...links].toSorted((a, b) => a.line - b.line)) {
    const section = sections.at(-1)
    if ('level' in item) {
      const siblings = item.level === 2 ? sections : item.level === 3 ? section?.groups : undefined
      siblings?.push({ text: item.text, entries: [], groups: [] })
      continue
    }
    const target = targetOf(page, item.href)
    if (!section || !target || item.isImage || listed.has(`${target.path}#${target.anchor}`)) continue
    listed.add(`${target.path}#${target.anchor}`)
    const topics = /(?:\| |\): )([^|[]+?)(?: \|)?$/.exec(lines[item.line - 1] ?? '')?.[1] ?? ''
    ;(section.groups.at(-1) ?? section).entries.push({ ...target, text: item.text, topics })
  }
  return sections
}
