import { Suspense } from 'react'
import { chunk } from './chunk'
import { Untrusted } from './Untrusted'

const Rendered = chunk(async () => (await import('./RenderedMarkdown')).RenderedMarkdown)

/** Plain text and JSON need neither the parser nor the switch. */
const hasMarkdown = (text: string): boolean =>
  !/^[\s[]*\{\s*"/.test(text) && /`|\*\S|\]\(|~~|\| ?:?-|^ {0,3}(#{1,6}|[-+*>]|\d{1,9}[.)]) /m.test(text)

interface Props {
  text: string
  /** For approvals: nothing is shortened or left out. A text that cannot be rendered in full is shown raw. */ complete?: boolean
  /** Characters before "Show all". */ max?: number
}

/** Untrusted Markdown with a Rendered/Raw switch. HTML stays text. Links and images become text with their address. */
export const Markdown = ({ text, complete = false, max = 4_000 }: Props) => {
  const limit = complete ? Infinity : max
  const plain = <Untrusted text={text} max={limit} />
  return hasMarkdown(text) ? (
    <Suspense fallback={plain}>
      <Rendered text={text} complete={complete} max={limit} />
    </Suspense>
  ) : (
    plain
  )
}
