// Renders tabs and diagrams. The theme's style.css shows the chosen tab.
import type MarkdownIt from 'markdown-it'
import type Token from 'markdown-it/lib/token.mjs'

/** Blocks become tabs only with others of their kind. The reader's choice of each kind is kept separately. */
const kinds = [
  { name: 'Language', labels: { csharp: 'C#', python: 'Python', ts: 'TypeScript' } },
  { name: 'Shell', labels: { sh: 'bash, zsh', powershell: 'PowerShell' } },
].map(({ name, labels }) => ({ name, labels: new Map(Object.entries(labels)) }))

const kindOf = (fence: Token | undefined) => kinds.find(kind => fence && kind.labels.has(fence.info))

/** The fences from `start` on that are in different languages of the tabs. */
function runAt(tokens: readonly Token[], start: number): Token[] {
  const run: Token[] = []
  const kind = kindOf(tokens[start])
  for (let next = tokens[start]; next?.type === 'fence'; next = tokens[start + run.length]) {
    const { info } = next
    if (!kind?.labels.has(info) || run.some(earlier => earlier.info === info)) break
    run.push(next)
  }
  return run
}

export function fences(md: MarkdownIt): void {
  md.core.ruler.push('fences', state => {
    const html = (content: string): Token => Object.assign(new state.Token('html_block', '', 0), { content })

    function tabs(run: readonly Token[], { name, labels }: (typeof kinds)[number]): Token[] {
      // The first tab stands in for the languages that the group lacks.
      const lacking = [...labels.keys()].filter(language => !run.some(fence => fence.info === language))
      const shownFor = ({ info }: Token): string => `data-shown-for="${[info, ...(info === run[0]?.info ? lacking : [])].join(' ')}"`
      const buttons = run.map(fence => `<button type="button" value="${fence.info}" ${shownFor(fence)}>${labels.get(fence.info)}</button>`)
      return [
        html(`<div class="tabs-of-languages"><div role="group" aria-label="${name}">${buttons.join(' ')}</div>`),
        ...run.flatMap(fence => [html(`<div ${shownFor(fence)}>`), fence, html('</div>')]),
        html('</div>'),
      ]
    }

    // Further words, as in "sh compose", are for the tests.
    for (const token of state.tokens) if (token.type === 'fence') token.info = token.info.trim().split(/\s/)[0] ?? ''
    const tokens: Token[] = []
    let next = 0
    for (const [index, token] of state.tokens.entries()) {
      if (index < next) continue
      const run = runAt(state.tokens, index)
      next = index + run.length
      const kind = kindOf(token)
      if (kind && run.length > 1) tokens.push(...tabs(run, kind))
      else if (token.type === 'fence' && token.info === 'mermaid')
        tokens.push(html(`<div class="diagram" v-pre data-source="${md.utils.escapeHtml(token.content)}"></div>`))
      else tokens.push(token)
    }
    state.tokens = tokens
  })
}
