import { useEffect, useRef, useState } from 'react'
import type { NavCounts } from '../api/types'
import { useLivePart } from '../live/store'
import { plural } from '../ui/format'

const everyMs = 10_000
const say = (before: NavCounts, now: NavCounts): string => {
  const more = (key: keyof NavCounts, one: string, many: string) => {
    const added = (now[key] ?? 0) - (before[key] ?? 0)
    return added > 0 ? `${added} more ${added === 1 ? one : many}` : null
  }
  return [
    more('stuck', 'stuck run', 'stuck runs'),
    more('ballots', 'ballot that needs a decision', 'ballots that need a decision'),
    more('questions', 'question', 'questions'),
    more('effects', 'effect in doubt', 'effects in doubt'),
    more('budgets', 'budget that holds work', 'budgets that hold work'),
    more('deadLetters', 'dead letter', 'dead letters'),
  ]
    .concat(now.attention !== before.attention ? `${plural(now.attention, 'item needs', 'items need')} attention` : null)
    .filter(Boolean)
    .join(', ')
}

/** One polite sentence at most every 10 s, of numbers that matter: a screen reader must not be flooded by rows. */
export const Announcer = () => {
  const nav = useLivePart(live => live.nav)
  const [text, setText] = useState('')
  const said = useRef<{ nav: NavCounts | null; at: number }>({ nav: null, at: 0 })
  useEffect(() => {
    if (!nav) return
    if (!said.current.nav) {
      said.current.nav = nav
      return
    }
    const timer = setTimeout(
      () => {
        if (said.current.nav) setText(say(said.current.nav, nav))
        said.current = { nav, at: Date.now() }
      },
      Math.max(0, said.current.at + everyMs - Date.now()),
    )
    return () => clearTimeout(timer)
  }, [nav])
  return (
    <div className="visually-hidden" role="status" aria-live="polite">
      {text}
    </div>
  )
}
