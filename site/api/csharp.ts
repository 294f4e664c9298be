// Turns what DocFX has written into plain Markdown, and adds a list of the namespaces.
// Usage: csharp.ts FOLDER
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'

const folder = process.argv[2]
const files = readdirSync(`${folder}`).filter(file => file.endsWith('.md'))
const pages = new Map(files.map(file => [file, readFileSync(`${folder}/${file}`, 'utf8')]))
const addressesById = new Map(
  [...pages].flatMap(([file, text]) => [...text.matchAll(/<a id="(\w+)">/g)].map(([, id]) => [id, `${file}#${id}`])),
)
const nameOf = (file: string): string => file.slice(0, -'.md'.length)
const namespaces = files.filter(file => pages.get(file)?.includes('</a> Namespace ')).toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
const typePages = files.filter(file => !namespaces.includes(file))

/** The last part of a name such as `Coordination.Workers.IAgent`2` or `Shop.Cart.Add(System.String)`. */
const shortName = (uid: string): string => uid.replace(/[(`-].*|\.#ctor.*|\.md$/, '').replace(/.*\./, '')

/** DocFX leaves a `<see cref>` for its HTML builder to resolve. */
function reference(uid: string): string {
  const name = `\`${shortName(uid)}\``
  // The members of an enum have no anchors.
  const address = addressesById.get(uid.replace(/\W/g, '_'))
  return address ? `[${name}](${address})` : name
}

/** DocFX links a parameter's or a result's type only within its assembly. */
function withLinkedTypes(line: string): string {
  return line.replace(/\[.*?\]\(.*?[^\\]\)|`.*?`|\w+/g, word => {
    const [page, ...others] = typePages.filter(file => shortName(file) === word)
    return page && others.length === 0 ? `[${word}](${page})` : word
  })
}

const decoded = (html: string): string =>
  html.replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&quot;', '"').replaceAll('&amp;', '&')

function plain(text: string): string {
  return text
    .replace(/^(?: |`\w+` )\S.*$/gm, withLinkedTypes)
    .replace(/<xref href="(.*?)".*?<\/xref>/g, (_, uid: string) => reference(decodeURIComponent(uid)))
    .replace(/<code.*?>(.*?)<\/code>/gs, (_, code: string) => `\`${decoded(code)}\``)
    .replace(/<a href="(.*?)">(.*?)<\/a>/g, '[$2]($1)')
    .replace(/<\/?b>/g, '**')
    .replace(/<\/?p>\s*/g, '\n\n')
    .replace(/^#### Inheritance\n\n\[(?:object|ValueType)\].*\n.*[^ ]\n\n/m, '')
    .replace(/^#### (?:Property|Field) Value\n\n (.*)/gm, 'Type: $1')
    .replace(/^#### (.*)/gm, '**$1**')
    .replace(/^(#+) (<a id="\w+"><\/a>)/gm, '$2\n\n$1')
}

for (const [file, text] of pages) writeFileSync(`${folder}/${file}`, plain(text))

const index = namespaces.map(file => {
  const types = [...plain(pages.get(file) ?? '').matchAll(/^ (\[(?!Coordination\.).*\))$/gm)].map(([, link]) => link)
  return `## [${nameOf(file)}](${file})\n\n${types.toSorted().join(', ')}\n`
})
const introduction =
  'The public types of the packages, by namespace. An agent mostly uses those in [Coordination.Workers](#coordinationworkers).'
writeFileSync(`${folder}/README.md`, ['# C# API\n', `${introduction}\n`, ...index].join('\n'))
rmSync(`${folder}/toc.yml`)
