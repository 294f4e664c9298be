import MarkdownIt from 'markdown-it'

/** An element has no attributes, so the text cannot supply an address, a style or a handler. */
export interface MarkdownElement {
  tag: string
  children: MarkdownNode[]
  look?: 'heading' | 'syntax' | 'marker' | 'right'
}
export type MarkdownNode = string | MarkdownElement

const maxCharacters = 100_000
const maxTokens = 20_000
const maxDepth = 30

const parser = (disabled: string[]) => {
  const markdown = new MarkdownIt({ html: false, linkify: false }).disable(disabled)
  // The parser fills short rows, so a small text can make very large tables.
  markdown.block.ruler.before('table', 'limit', state => {
    if (state.tokens.length > maxTokens) throw new RangeError('The text has too many blocks.')
    return false
  })
  return markdown
}
const forReading = parser(['reference', 'autolink'])
const forApproval = parser(['reference', 'autolink', 'link', 'image', 'entity', 'escape', 'strikethrough', 'blockquote', 'hr', 'lheading'])
type Token = ReturnType<typeof forReading.parse>[number]

const tags: ReadonlySet<string> = new Set('p ul ol li blockquote table thead tbody tr th td em strong s'.split(' '))
const syntax = (text: string): MarkdownElement => ({ tag: 'span', look: 'syntax', children: [text] })
const address = (token: Token, name: string) => syntax(` (${[token.attrGet(name), token.attrGet('title')].filter(Boolean).join(' ')})`)

const nodeOf = (token: Token, children: MarkdownNode[], complete: boolean): MarkdownNode => {
  // An approval keeps the marks: without them, 2*3*4 would read as 234.
  const mark = complete ? [syntax(token.markup)] : []
  switch (token.type) {
    case 'inline':
      return { tag: 'span', children: nodesOf(token.children ?? [], complete) }
    case 'softbreak':
    case 'hardbreak':
      return '\n'
    case 'hr':
      return { tag: 'hr', children }
    case 'code_inline':
      return { tag: 'code', children: [...mark, token.content, ...mark] }
    case 'fence':
    case 'code_block':
      return { tag: 'pre', children: [syntax(token.info && `${token.info}\n`), token.content] }
    case 'image':
      return { tag: 'span', children: [syntax('Image: '), token.content, address(token, 'src')] }
    case 'link_open':
      return { tag: 'span', children: [...children, address(token, 'href')] }
    case 'heading_open':
      return { tag: 'p', look: 'heading', children: complete ? [...mark, ' ', ...children] : children }
    case 'em_open':
    case 'strong_open':
      return { tag: token.tag, children: [...mark, ...children, ...mark] }
    case 'list_item_open': {
      const marker = complete || token.info ? token.info + token.markup : '•'
      return {
        tag: 'li',
        children: [
          { tag: 'span', look: 'marker', children: [marker] },
          { tag: 'div', children },
        ],
      }
    }
    default:
      if (!tags.has(token.tag)) return token.content
      return { tag: token.tag, children, ...(token.attrGet('style') === 'text-align:right' && { look: 'right' as const }) }
  }
}

const nodesOf = (tokens: readonly Token[], complete: boolean): MarkdownNode[] => {
  const open: { token: Token; siblings: MarkdownNode[] }[] = []
  let nodes: MarkdownNode[] = []
  for (const token of tokens) {
    if (tokens.length > maxTokens || open.length > maxDepth) throw new RangeError('The text is too complex.')
    if (token.nesting === 1) {
      open.push({ token, siblings: nodes })
      nodes = []
      continue
    }
    const parent = token.nesting === -1 ? open.pop() : undefined
    const node = parent ? nodeOf(parent.token, nodes, complete) : nodeOf(token, [], complete)
    nodes = parent?.siblings ?? nodes
    nodes.push(node)
  }
  return nodes
}

export const textOf = (nodes: readonly MarkdownNode[]): string =>
  nodes.map(node => (typeof node === 'string' ? node : textOf(node.children))).join('')

const withoutLayout = (text: string): string => text.replaceAll(/[ \t\n|`~]/g, '')

/** Whether the nodes have every character of the text in order, apart from spacing and the borders of tables and code. */
const showsAll = (text: string, tokens: readonly Token[], nodes: readonly MarkdownNode[]): boolean => {
  const borders = new Set(tokens.filter(token => token.type === 'table_open').map(token => (token.map?.[0] ?? 0) + 1))
  const lines = text.split(/\r?\n/).filter((line, index) => !borders.has(index) || /[^ \t|:-]/.test(line))
  return withoutLayout(lines.join('')) === withoutLayout(textOf(nodes))
}

/** Parses Markdown. Returns null if the text must be shown raw: it is too large, or it must be complete and rendering would drop a part. */
export const markdownTree = (text: string, complete: boolean): MarkdownNode[] | null => {
  if (text.length > maxCharacters) return null
  try {
    const tokens = (complete ? forApproval : forReading).parse(text, {})
    const nodes = nodesOf(tokens, complete)
    return !complete || showsAll(text, tokens, nodes) ? nodes : null
  } catch (error) {
    if (error instanceof RangeError) return null
    throw error
  }
}
