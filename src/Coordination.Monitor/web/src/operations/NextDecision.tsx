import { Link } from 'wouter'
import { useLivePart } from '../live/store'

/** On to what waits for a person's word, where something does. */
export const NextDecision = ({ words = 'Next decision' }: { words?: string }) => {
  const left = useLivePart(live => (live.nav ? live.nav.ballots + live.nav.questions + live.nav.effects + (live.nav.budgets ?? 0) : 0))
  return left > 0 ? <Link href="/decisions">{words}</Link> : null
}
