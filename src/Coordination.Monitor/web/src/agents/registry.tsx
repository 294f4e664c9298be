import { queryString } from '../api/client'
import type { UsagePeriod } from '../api/types'
import { Untrusted } from '../ui/Untrusted'
import { useChoice } from '../ui/useChoice'

const kindNames = new Map([
  ['agent', 'agent type'],
  ['contract', 'contract'],
  ['server', 'MCP server'],
  ['tool', 'tool'],
  ['model', 'model'],
])
export const kindName = (kind: string): string => kindNames.get(kind) ?? 'item'

/** The page of those who use something. `agent` limits it to the calls or the contract of one agent type. */
export const usersPage = (kind: string, name: string, agent?: string): string => `/registry/users${queryString({ kind, name, agent })}`

export const useDays = () =>
  useChoice(
    'days',
    'Period',
    [
      ['1', '1 day'],
      ['7', '7 days'],
      ['30', '30 days'],
    ],
    '7',
  )

export const PeriodNote = ({ period }: { period: UsagePeriod }) => (
  <p className="muted">
    Uses since <Untrusted text={period.since.slice(0, 10)} />, 00:00 UTC. <Untrusted text={period.caveat} />
  </p>
)
