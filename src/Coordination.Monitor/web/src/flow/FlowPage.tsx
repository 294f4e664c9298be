import { useApi } from '../api/queries'
import type { FlowView, HostFlow } from '../api/types'
import { Chip, type Mark } from '../ui/Chip'
import { count } from '../ui/format'
import { Icon } from '../ui/Icon'
import { Facts, Page, Panel, Section } from '../ui/Page'
import { Table } from '../ui/Table'
import { Ago, Until } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { Empty, View } from '../ui/View'

const hostMarks: Record<string, Mark> = {
  ok: { tone: 'ok', icon: 'check', word: 'On time' },
  late: { tone: 'warn', icon: 'clock', word: 'Late' },
  running: { tone: 'ok', icon: 'check', word: 'Running' },
  stopped: { tone: 'idle', icon: 'dash', word: 'Stopped' },
  down: { tone: 'bad', icon: 'cross', word: 'Down' },
  unknown: { tone: 'idle', icon: 'help', word: 'Unknown' },
}

const rowTones: Record<string, 'warn' | 'bad'> = { late: 'warn', down: 'bad' }
const isDelivery = (row: HostFlow) => row.state === 'ok' || row.state === 'late'

const States = ({ label, head, rows }: { label: string; head: string; rows: readonly HostFlow[] }) => (
  <Table
    label={label}
    rows={rows}
    id={row => row.name}
    tone={row => rowTones[row.state]}
    columns={[
      { key: 'state', head: 'State', cell: row => <Chip mark={hostMarks[row.state] ?? { tone: 'idle', icon: 'help', word: row.state }} /> },
      { key: 'name', head, cell: row => <Untrusted text={row.name} line /> },
      { key: 'detail', head: 'Detail', wide: true, cell: row => <Untrusted text={row.detail} max={200} none="–" /> },
    ]}
  />
)

export const FlowPage = (_: { params: Record<string, string | undefined> }) => {
  const query = useApi<FlowView>('flow', '/flow')
  return (
    <Page title="Queues" note="The outbox, endpoints and broker queues that messages pass through">
      <View query={query} what="the queues">
        {({ outbox, endpoints, queues, brokerNote, hosts }) => (
          <div className="stack" style={{ gap: 24 }}>
            <Section title="Hosts" id="hosts" note="the processes that accept and advance runs">
              <States label="Hosts" head="Host" rows={hosts.filter(row => !isDelivery(row))} />
            </Section>
            <Section title="Outbox" id="outbox" note="messages that are committed but not yet published">
              <Panel tone={outbox.blocked > 0 ? 'bad' : outbox.late > 0 ? 'warn' : undefined}>
                <Facts
                  items={[
                    ['Pending', count(outbox.waiting)],
                    ['Late', outbox.late > 0 ? <Chip mark={{ tone: 'warn', icon: 'clock', word: count(outbox.late) }} /> : '0'],
                    ['Oldest due', outbox.oldestDueAt ? <Until at={outbox.oldestDueAt} /> : '–'],
                    ['Blocked', outbox.blocked > 0 ? <Chip mark={{ tone: 'bad', icon: 'cross', word: count(outbox.blocked) }} /> : '0'],
                    ['Timers', count(outbox.timers)],
                    ['Next timer', outbox.nextTimerAt ? <Until at={outbox.nextTimerAt} /> : '–'],
                  ]}
                />
              </Panel>
            </Section>
            <Section title="Endpoints" id="endpoints" note="destinations of messages, those with late messages first">
              {endpoints.length === 0 ? (
                <Empty icon="flow" title="No endpoints yet" />
              ) : (
                <Table
                  label="Endpoints"
                  testId="endpoints"
                  rows={endpoints.toSorted((a, b) => b.late - a.late || b.waiting - a.waiting)}
                  id={row => row.endpoint}
                  tone={row => (row.lastError ? 'bad' : row.late > 0 ? 'warn' : undefined)}
                  columns={[
                    { key: 'endpoint', head: 'Endpoint', cell: row => <Untrusted text={row.endpoint} line /> },
                    { key: 'waiting', head: 'Pending', align: 'end', cell: row => count(row.waiting) },
                    {
                      key: 'late',
                      head: 'Late',
                      hint: 'Due for more than a minute',
                      align: 'end',
                      cell: row => (row.late ? count(row.late) : '–'),
                    },
                    { key: 'oldest', head: 'Oldest', align: 'end', cell: row => (row.oldestAt ? <Ago at={row.oldestAt} /> : '–') },
                    { key: 'dead', head: 'Dead letters', align: 'end', cell: row => (row.deadLetters ? count(row.deadLetters) : '–') },
                    { key: 'error', head: 'Last error', wide: true, cell: row => <Untrusted text={row.lastError} max={200} none="–" /> },
                  ]}
                />
              )}
            </Section>
            <Section title="Broker queues" id="queues">
              {queues === null ? (
                <Panel>
                  <div className="row">
                    <Icon name="clock" />
                    <Untrusted text={brokerNote ?? 'This monitor does not query a broker.'} />
                  </div>
                  <p className="muted">Everything else on this page comes from the database and is up to date.</p>
                </Panel>
              ) : queues.length === 0 ? (
                <Empty icon="flow" title="The broker has no queues" />
              ) : (
                <>
                  {brokerNote && (
                    <p className="muted">
                      <Untrusted text={brokerNote} />
                    </p>
                  )}
                  <Table
                    label="Broker queues"
                    testId="queues"
                    rows={queues.toSorted((a, b) => b.ready - a.ready)}
                    id={row => row.queue}
                    tone={row => (row.consumers === 0 && row.ready > 0 ? 'bad' : undefined)}
                    columns={[
                      { key: 'queue', head: 'Queue', wide: true, cell: row => <Untrusted text={row.queue} mono /> },
                      {
                        key: 'ready',
                        head: 'Ready',
                        hint: 'Messages in the queue that no consumer has taken',
                        align: 'end',
                        cell: row => count(row.ready),
                      },
                      {
                        key: 'consumers',
                        head: 'Consumers',
                        hint: 'Processes that consume the queue',
                        align: 'end',
                        cell: row =>
                          row.consumers === 0 ? (
                            <Chip mark={{ tone: row.ready > 0 ? 'bad' : 'idle', icon: row.ready > 0 ? 'warn' : 'dash', word: 'none' }} />
                          ) : (
                            row.consumers
                          ),
                      },
                    ]}
                  />
                </>
              )}
            </Section>
            <Section title="Delivery" id="delivery">
              <States label="Delivery" head="Part" rows={hosts.filter(isDelivery)} />
            </Section>
          </div>
        )}
      </View>
    </Page>
  )
}
