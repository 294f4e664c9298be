import { hasRole, still, useApi, useMe } from '../api/queries'
import type { EffectView, LastEffectCall } from '../api/types'
import { When } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'

export const Called = ({ effect }: { effect: EffectView }) =>
  effect.calls > 1 ? (
    <>
      {effect.calls} times, from <When at={effect.createdAt} /> to <When at={effect.changedAt} />
    </>
  ) : (
    <When at={effect.createdAt} />
  )

/** The arguments of an effect's last call. Each read is audited, so live changes do not repeat it. */
export const Arguments = ({ effect, max = Infinity }: { effect: EffectView; max?: number }) => {
  const { data: me } = useMe()
  const enabled = hasRole(me, 'payload-reader')
  const path = `/runs/${effect.runId}/effects/call?key=${encodeURIComponent(effect.key)}`
  const { data, error } = useApi<LastEffectCall>(still, path, { enabled })
  const none =
    me && !enabled
      ? 'Reading the arguments requires the payload-reader role.'
      : error
        ? 'The arguments could not be read.'
        : data
          ? 'The arguments were not kept.'
          : 'Loading…'
  return (
    <div data-testid="effect-arguments">
      <Untrusted text={data?.arguments} mono max={max} none={none} />
    </div>
  )
}
