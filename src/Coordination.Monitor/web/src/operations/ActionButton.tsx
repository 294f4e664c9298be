import { hasRole, useMe } from '../api/queries'
import type { ActionOffer, Role } from '../api/types'
import { Button } from '../ui/Button'
import type { IconName } from '../ui/Icon'
import { menuItem } from '../ui/Menu'
import { operate, type Intent } from './intent'
import { wordsOf } from './kinds'

interface Props {
  intent: Intent
  /** What the server said of it; without one the role decides. */ offer?: ActionOffer
  needs?: Role
  label?: string
  icon?: IconName
  small?: boolean
  why?: string | null
  look?: 'primary'
}

export const useRoleWhy = (role: Role): string | null => {
  const { data: me } = useMe()
  return me && !hasRole(me, role) ? `This action requires the ${role} role.` : null
}
/** The same in a menu. */
export const ActionItem = ({ intent, label }: { intent: Intent; label: string }) => (
  <Button
    look="quiet"
    className={menuItem}
    why={useRoleWhy('operator')}
    onClick={() => operate(intent)}
    data-testid={`action-${intent.kind}`}
  >
    {label}
  </Button>
)
/** Says why it cannot be pressed instead of being absent. */
export const ActionButton = ({ intent, offer, needs = 'operator', label, icon, small, why, look }: Props) => {
  const roleWhy = useRoleWhy(needs)
  const words = wordsOf(intent)
  const reason = why ?? (offer ? (offer.enabled ? null : (offer.why ?? 'This action is not available now.')) : roleWhy)
  return (
    <Button
      icon={icon}
      small={small}
      look={look ?? (words.danger ? 'danger' : undefined)}
      why={reason}
      onClick={() => operate(intent)}
      data-testid={`action-${intent.kind}`}
    >
      {label ?? `${words.verb}…`}
    </Button>
  )
}
