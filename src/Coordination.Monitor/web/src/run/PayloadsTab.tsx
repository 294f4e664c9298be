import { hasRole, still, useApi, useMe } from '../api/queries'
import type { Payloads } from '../api/types'
import { bytes } from '../ui/format'
import { Button } from '../ui/Button'
import { Json } from '../ui/Json'
import { words } from '../ui/marks'
import { Section } from '../ui/Page'
import { revealedText } from '../ui/revealed'
import { When } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { Empty, View } from '../ui/View'
import { asOf, useRun } from './context'
import css from './run.module.css'

const payloadWords: Record<string, string> = {
  input: 'input',
  output: 'output',
  answer: 'human answer',
  'undo-input': 'compensation input',
  shown: 'shown value',
}

/** Read only by whoever may, and only when opened: each reading is written down. */
export const PayloadsTab = () => {
  const { id, at, setAt, detail } = useRun()
  const { data: me } = useMe()
  const may = hasRole(me, 'payload-reader')
  const query = useApi<Payloads>(still, asOf(`/runs/${id}/payloads`, at), { enabled: may, staleTime: Infinity })
  if (me && !may)
    return (
      <div data-testid="payloads-locked">
        <Empty icon="lock" title="The payloads are hidden">
          <p>
            Reading the inputs and outputs of agents requires the <strong>payload-reader</strong> role. The audit log records every read.
          </p>
        </Empty>
      </div>
    )
  return (
    <View query={query} what="the payloads">
      {data =>
        data.rows.length === 0 ? (
          <Empty icon="audit" title={detail.erasedAt ? 'The payloads were erased' : 'No payloads are stored'} />
        ) : (
          <div className="stack" style={{ gap: 20 }}>
            <p className="muted">Shown values come first, then payloads in order of use. The audit log records that you read them.</p>
            {data.rows.map((row, index) => (
              <Section
                key={`${row.stepId} ${row.kind} ${row.seq} ${index}`}
                title={
                  <>
                    <Untrusted text={row.stepId} line /> · {payloadWords[row.kind] ?? words(row.kind)} <Untrusted text={row.name} line />
                  </>
                }
                note={
                  <>
                    {bytes(row.bytes)}
                    {row.at ? (
                      <>
                        {' '}
                        · <When at={row.at} clock ms />
                        {row.seq !== null && (
                          <>
                            {' '}
                            <Button small look="quiet" onClick={() => setAt(row.seq)}>
                              event {row.seq}
                            </Button>
                          </>
                        )}
                      </>
                    ) : (
                      ' · submitted with the plan, not used'
                    )}
                  </>
                }
              >
                <Json
                  className={css.body}
                  value={row.body}
                  label={`${payloadWords[row.kind] ?? words(row.kind)} of ${revealedText(row.stepId)}`}
                  folds
                />
              </Section>
            ))}
          </div>
        )
      }
    </View>
  )
}
