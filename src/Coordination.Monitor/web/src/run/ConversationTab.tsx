import { hasRole, still, useApi, useMe, usePages } from '../api/queries'
import type { JournalPage, StepContents } from '../api/types'
import { Tag } from '../ui/Chip'
import control from '../ui/control.module.css'
import { bytes, compact, duration, plural } from '../ui/format'
import { groupBy } from '../ui/groupBy'
import { revealedText } from '../ui/revealed'
import { Untrusted } from '../ui/Untrusted'
import { useParam } from '../ui/urlState'
import { Empty, More, View } from '../ui/View'
import { callCost, callsOf, type StepCall } from './calls'
import { asOf, useRun } from './context'
import { transcriptOf, turnsOf } from './conversation'
import css from './step.module.css'
import { Turns } from './Turns'

const Transcript = ({ step, calls }: { step: string; calls: readonly StepCall[] }) => {
  const { id, at } = useRun()
  const { data: me } = useMe()
  const mayRead = hasRole(me, 'payload-reader')
  // Each read is audited, so it does not follow live updates. A new call remounts this component, which reads again.
  const query = useApi<StepContents>(still, asOf(`/runs/${id}/steps/${step}/contents`, at), { enabled: mayRead })
  const contents = calls.map(call => {
    const parts = query.data?.calls.filter(one => call.seqs.includes(one.seq)) ?? []
    return {
      asked: parts.find(one => turnsOf(one.asked))?.asked,
      answered: parts.find(one => turnsOf(one.answered))?.answered,
      size: parts.length === 0 ? null : parts.reduce((sum, one) => sum + one.bytes, 0),
    }
  })
  const turns = transcriptOf(contents)
  const gap = ({ asked, answered, size }: (typeof contents)[number]): string | null =>
    !query.data || asked
      ? null
      : size === null
        ? 'No messages were loaded for this call. Reload the page if the call is new.'
        : answered
          ? 'The prompt was not stored. Agents store prompts of up to 64 KB if KeepPrompts is set.'
          : `The contents of this call (${bytes(size)}) cannot be shown as messages.`
  return (
    <>
      <p className="muted">
        {!mayRead
          ? 'Reading the messages requires the payload-reader role.'
          : query.error
            ? `The messages could not be loaded: ${query.error.message}`
            : 'The audit log records that you read these messages.'}
      </p>
      <ol className={css.calls} data-testid="conversation">
        {calls.map((call, index) => (
          <li key={call.seqs[0]} className={css.call}>
            <div className="row">
              <strong className="truncate">
                Call {index + 1}: <Untrusted text={call.name} line />
              </strong>
              {call.code && <Tag tone="bad">{revealedText(call.code)}</Tag>}
              <span className="grow" />
              <span className={css.figures}>
                {call.tokens && (
                  <span>
                    {compact(call.tokens[0])} in · {compact(call.tokens[1])} out
                  </span>
                )}
                {call.paid && <span>{callCost(call)}</span>}
                {call.durationMs !== null && <span>{duration(call.durationMs)}</span>}
              </span>
            </div>
            {call.detail && <Untrusted text={call.detail} max={240} />}
            {!call.code && contents[index] && gap(contents[index]) && <p className="muted">{gap(contents[index])}</p>}
            {!!turns[index]?.length && <Turns turns={turns[index]} max={2_000} />}
          </li>
        ))}
      </ol>
    </>
  )
}

/** The model calls of one step as a transcript. */
export const ConversationTab = () => {
  const { id, topic, at } = useRun()
  const [picked, pick] = useParam('step')
  const journal = usePages<JournalPage>(topic, asOf(`/runs/${id}/journal`, at))
  return (
    <View query={journal} what="the journal">
      {data => {
        const rows = data.pages.flatMap(page => page.rows)
        const steps = [...groupBy(rows, row => row.stepId)]
          .map(([step, own]) => ({ step, calls: callsOf(own).filter(call => call.kind === 'model') }))
          .filter(({ calls }) => calls.length > 0)
        const current = steps.find(({ step }) => step === picked) ?? steps[0]
        return (
          <div className={`stack ${css.conversation}`}>
            {current ? (
              <>
                <label className="row">
                  Step
                  <select className={control.input} value={current.step} onChange={event => pick(event.target.value)}>
                    {steps.map(({ step, calls }) => (
                      <option key={step} value={step}>
                        {revealedText(step)} ({plural(calls.length, 'model call')})
                      </option>
                    ))}
                  </select>
                </label>
                <Transcript key={`${current.step} ${current.calls.at(-1)?.seqs.at(-1)}`} {...current} />
              </>
            ) : (
              <Empty
                icon="agents"
                title={journal.hasNextPage ? 'The journal entries loaded so far have no model call' : 'This run has not called a model'}
              />
            )}
            <More query={journal} shown={rows.length} />
          </div>
        )
      }}
    </View>
  )
}
