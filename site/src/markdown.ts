// Reads Markdown as GitHub does.
import Slugger from 'github-slugger'
import MarkdownIt from 'markdown-it'
import type Token from 'markdown-it/lib/token.mjs'

export interface Link {
  readonly href: string
  readonly text: string
  /** The first line of its paragraph or row, counted from 1. */
  readonly line: number
  readonly isImage: boolean
}

export interface Heading {
  readonly level: number
  readonly text: string
  readonly line: number
}

export interface Outline {
  readonly title: string
  readonly headings: readonly Heading[]
  readonly anchors: ReadonlySet<string>
  readonly links: readonly Link[]
}

const comment = /^<!--.*-->\s*$/s
const namedAnchor = /^<a id="([^"]+)">$/
const allowedTag = /^<(a id="[^"]+"|\/a|br ?\/?)>$/

const textOf = (tokens: readonly Token[]): string => tokens.map(one => (/^(text|code_inline)$/.test(one.type) ? one.content : '')).join('')

/** Gives headings GitHub's anchors, and keeps as text what Vue would take for a tag or an expression. */
export function gitHubMarkdown(md: MarkdownIt): void {
  md.core.ruler.after('text_join', 'github', ({ tokens }) => {
    const slugger = new Slugger()
    for (const [index, token] of tokens.entries()) {
      if (token.type === 'heading_open') token.attrSet('id', slugger.slug(textOf(tokens[index + 1]?.children ?? [])))
      for (const html of token.children ?? [token]) {
        if (comment.test(html.content) && html.type.startsWith('html_')) html.content = ''
        else if (html.type === 'html_block') html.content = `<p v-pre>${md.utils.escapeHtml(html.content)}</p>`
        else if (html.type === 'html_inline' && !allowedTag.test(html.content)) html.type = 'text'
      }
    }
  })
  const renderInline = md.renderer.renderInline.bind(md.renderer)
  md.renderer.renderInline = (...args) => renderInline(...args).replaceAll('{', '&#123;')
}

const parser = new MarkdownIt({ html: true }).use(gitHubMarkdown)

export function outlineOf(markdown: string): Outline {
  const headings: Heading[] = []
  const anchors = new Set<string>()
  const links: Link[] = []
  const tokens = parser.parse(markdown, {})
  let line = 1
  for (const [index, token] of tokens.entries()) {
    if (token.map) line = token.map[0] + 1
    if (token.type === 'heading_open') {
      anchors.add(token.attrGet('id') ?? '')
      headings.push({ level: Number(token.tag[1]), text: textOf(tokens[index + 1]?.children ?? []), line })
    }
    const children = token.children ?? []
    for (const [place, child] of children.entries()) {
      const id = child.type === 'html_inline' && namedAnchor.exec(child.content)?.[1]
      if (id) anchors.add(id)
      if (child.type === 'image') links.push({ href: child.attrGet('src') ?? '', text: child.content, line, isImage: true })
      if (child.type !== 'link_open') continue
      const end = children.findIndex((one, at) => at > place && one.type === 'link_close')
      links.push({ href: child.attrGet('href') ?? '', text: textOf(children.slice(place, end)), line, isImage: false })
    }
  }
  return { title: headings[0]?.text ?? '', headings, anchors, links }
}
