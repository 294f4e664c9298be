import { createElement, useMemo, useState, type ReactNode } from 'react'
import { Button } from './Button'
import control from './control.module.css'
import { CopyButton } from './Copy'
import { count } from './format'
import css from './markdown.module.css'
import { markdownTree, textOf, type MarkdownNode } from './markdownTree'
import { Revealed, Untrusted } from './Untrusted'

const render = (node: MarkdownNode, key: number): ReactNode =>
  typeof node === 'string' ? (
    <Revealed key={key} text={node} />
  ) : (
    createElement(
      node.tag === 'th' && textOf(node.children) === '' ? 'td' : node.tag,
      { key, className: node.look && css[node.look], tabIndex: node.tag === 'table' ? 0 : undefined },
      node.tag === 'hr' ? undefined : node.children.map(render),
    )
  )

export const RenderedMarkdown = ({ text, complete, max }: { text: string; complete: boolean; max: number }) => {
  const [raw, setRaw] = useState(false)
  const [all, setAll] = useState(false)
  const shown = all || text.length <= max ? text : `${text.slice(0, max)}…`
  const rendered = useMemo(() => markdownTree(shown, complete)?.map(render), [shown, complete])
  return (
    <div className={css.frame} data-testid="markdown" data-complete={complete || undefined}>
      <div className={css.text} dir="auto">
        {rendered && !raw ? rendered : <Untrusted text={shown} mono max={Infinity} />}
        {text.length > max && (
          <Button small look="quiet" onClick={() => setAll(!all)}>
            {all ? 'Show less' : `Show all ${count(text.length)} characters`}
          </Button>
        )}
      </div>
      <div className={css.tools}>
        {rendered && (
          <span className={control.segments} role="group" aria-label="View of the text">
            <button type="button" aria-pressed={!raw} onClick={() => setRaw(false)}>
              Rendered
            </button>
            <button type="button" aria-pressed={raw} onClick={() => setRaw(true)}>
              Raw
            </button>
          </span>
        )}
        <CopyButton text={text} what="the text" />
      </div>
    </div>
  )
}
