import { memo } from 'react'
import { Link } from 'wouter'
import { hasRole, useMe } from '../api/queries'
import { Button } from '../ui/Button'
import { Tag } from '../ui/Chip'
import { Untrusted } from '../ui/Untrusted'
import { Empty } from '../ui/View'
import { useRun } from './context'
import { mostTexts, type LiveText } from './liveText'
import css from './transcript.module.css'
import { useLiveText, type FeedState } from './useLiveText'

const stateWords: Record<FeedState, string> = {
  connecting: 'Connecting…',
  live: 'Text appears as it is written.',
  ended: 'The run has ended.',
  failed: 'The server refused the connection.',
  displaced: 'Paused, because two other windows show live text.',
}

const gapWords: Record<string, string> = {
  expired: 'Text is missing: it is older than the retention period.',
  dropped: 'Text is missing: the step published more than the limit, or it could not be stored.',
}

const Text = memo(({ of, child }: { of: LiveText; child: string | null }) => (
  <article className={css.step} data-testid="live-text">
    <header className="row">
      <h2 className="truncate">
        {child !== null && (
          <>
            <Link href={`/runs/${of.runId}/text`}>
              <Untrusted text={child} line /> <span className="muted">…{of.runId.slice(-6)}</span>
            </Link>
            {' / '}
          </>
        )}
        <Untrusted text={of.stepId} line />
      </h2>
      {of.name !== 'text' && <Untrusted text={of.name} line />}
      {of.replaced && <Tag tone="warn">replaced</Tag>}
    </header>
    {of.text && (
      <p>
        <Untrusted text={of.text} max={Infinity} />
      </p>
    )}
    {of.gap !== null && <p className="muted">{gapWords[of.gap] ?? 'Text is missing.'}</p>}
  </article>
))

const Texts = () => {
  const { id, at, detail } = useRun()
  const { texts, planNames, full, state, reconnect } = useLiveText(id)
  const childName = (runId: string) =>
    runId === (detail.joinedRunId ?? id)
      ? null
      : (detail.children?.rows.find(run => run.runId === runId)?.call ?? planNames.get(runId) ?? 'child run')
  return (
    <div className="stack">
      <p className="muted row" data-testid="live-text-state" data-state={state}>
        {stateWords[state]} {at !== null && 'This view always shows the present.'} The audit log records that you read this.
        {(state === 'failed' || state === 'displaced') && (
          <Button small icon="retry" onClick={reconnect}>
            Reconnect
          </Button>
        )}
      </p>
      {texts.size === 0 && (state === 'live' || state === 'ended') && (
        <Empty icon="agents" title="No published text">
          <p>
            Agents publish text with <code>context.Publish</code>.
          </p>
        </Empty>
      )}
      {[...texts].map(([key, text]) => (
        <Text key={key} of={text} child={childName(text.runId)} />
      ))}
      {full && <p className="muted">Only the first {mostTexts} texts are shown. Open a child run to see its texts.</p>}
    </div>
  )
}

/** The text that the run and its descendants publish, as it is written. */
export const LiveTextTab = () => {
  const { id } = useRun()
  const { data: me } = useMe()
  if (!me) return null
  return hasRole(me, 'payload-reader') ? (
    <Texts key={id} />
  ) : (
    <Empty icon="lock" title="The text is hidden">
      <p>
        Reading what agents publish requires the <strong>payload-reader</strong> role. The audit log records every read.
      </p>
    </Empty>
  )
}
