// Writes llms.txt, in the format of https://llmstxt.org.
import type { Group } from './menu.ts'

/** The format has one level of sections, so a group's heading also names its section. */
export function llmsText(title: string, summary: string, sections: readonly Group[], addressOf: (path: string) => string): string {
  const lists = sections
    .flatMap(section => [section, ...section.groups.map(group => ({ ...group, text: `${section.text}: ${group.text}` }))])
    .filter(group => group.entries.length > 0)
    .map(({ text, entries }) => {
      const items = entries.map(entry => `- [${entry.text}](${addressOf(entry.path)})${entry.topics && `: ${entry.topics}`}\n`)
      return `## ${text}\n\n${items.join('')}`
    })
  return [`# ${title}\n`, `> ${summary}\n`, 'The links are relative to this file.\n', ...lists].join('\n')
}
