import { Untrusted } from '../ui/Untrusted'
import type { Turn } from './conversation'
import css from './step.module.css'

export const Turns = ({ turns, max }: { turns: readonly Turn[]; max: number }) => (
  <dl className={css.turns}>
    {turns.map((turn, index) => (
      <div key={index} data-answer={turn.role === 'assistant' || undefined}>
        <dt>
          <Untrusted text={turn.role} line />
        </dt>
        <dd>
          <Untrusted text={turn.text} max={max} none="empty" />
        </dd>
      </div>
    ))}
  </dl>
)
