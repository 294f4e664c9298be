import { useState } from 'react'
import { Link } from 'wouter'
import { hasRole, useMe, usePages } from '../api/queries'
import type { SchedulePage, ScheduleRunView, ScheduleView } from '../api/types'
import { Filter, RunLink, useFilter } from '../locks/parts'
import { Button } from '../ui/Button'
import { Chip, type Mark } from '../ui/Chip'
import { count } from '../ui/format'
import { runMarks, suspensionMarks, unknownMark } from '../ui/marks'
import { Page } from '../ui/Page'
import { Table, type Column } from '../ui/Table'
import { Until, When } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { Empty, More, View } from '../ui/View'
import { acts, ScheduleDialog, type Act } from './ScheduleDialog'

const withoutRun = new Map<string, Mark>([
  ['pending', { tone: 'idle', icon: 'clock', word: 'Submitted' }],
  ['rejected', { tone: 'bad', icon: 'cross', word: 'Rejected' }],
  ['dead-letter', { tone: 'bad', icon: 'tomb', word: 'Dead letter' }],
  ['unknown', unknownMark('Not stored')],
])
const ofRun = new Map<string, Mark>(Object.entries(runMarks))

/** In the schedule's own zone, as its cron expression reads. */
const wallClock = (time: string) => `${time.slice(0, 10)} ${time.slice(11, 16)} ${time.endsWith('Z') ? '+00:00' : time.slice(-6)}`

const Next = ({ of: { nextTimes, paused, error } }: { of: ScheduleView }) => (
  <>
    {paused && <Chip mark={suspensionMarks.paused} />}
    {nextTimes[0] && (
      <details>
        <summary className="nowrap">
          <Until at={nextTimes[0]} />
        </summary>
        {nextTimes.map(time => (
          <div key={time} className="muted nowrap">
            {wallClock(time)}
          </div>
        ))}
      </details>
    )}
    {error !== null && (
      <div>
        <Chip mark={{ tone: 'bad', icon: 'warn', word: 'Failing' }} /> <Untrusted text={error} />
      </div>
    )}
  </>
)

const LastRun = ({ of }: { of: ScheduleRunView }) => (
  <>
    <Chip mark={withoutRun.get(of.status) ?? ofRun.get(of.status) ?? unknownMark(of.status)} />{' '}
    {ofRun.has(of.status) && <RunLink id={of.runId} />}
    <div className="muted">
      <When at={of.scheduledAt} />
    </div>
    <div>
      <Untrusted text={of.detail ?? of.reason} none="" />
    </div>
  </>
)

const columns: readonly Column<ScheduleView>[] = [
  {
    key: 'name',
    head: 'Schedule',
    cell: row => (
      <>
        <Link href={`/runs?q=${encodeURIComponent(`tenant:${row.tenant} requester:"schedule/${row.name}"`)}`}>
          <Untrusted text={row.name} inLink />
        </Link>
        <div className="muted">
          <Untrusted text={`plan ${row.planName}, tenant ${row.tenant}`} />
        </div>
      </>
    ),
  },
  {
    key: 'cron',
    head: 'Times',
    cell: row => (
      <>
        <span className="mono">
          <Untrusted text={row.cron} />
        </span>
        <div className="muted">
          <Untrusted text={row.zone} />
        </div>
      </>
    ),
  },
  { key: 'next', head: 'Next', cell: row => <Next of={row} /> },
  { key: 'last', head: 'Last run', cell: row => (row.lastRun ? <LastRun of={row.lastRun} /> : '–') },
  {
    key: 'skipped',
    head: 'Skipped',
    hint: 'Occurrences that started no run because an earlier run had not ended',
    align: 'end',
    nowrap: true,
    cell: row => (row.skipped ? count(row.skipped) : '–'),
  },
  {
    key: 'missed',
    head: 'Missed',
    hint: 'Occurrences that started no run because no host handled them in time',
    align: 'end',
    nowrap: true,
    cell: row => (row.missed ? count(row.missed) : '–'),
  },
]

export const SchedulesPage = () => {
  const filter = useFilter()
  const query = usePages<SchedulePage>('schedules', `/schedules${filter}`)
  const why = hasRole(useMe().data, 'operator') ? null : 'This requires the role operator.'
  const [asked, setAsked] = useState<{ act: Act; schedule: ScheduleView } | null>(null)
  const actions: Column<ScheduleView> = {
    key: 'act',
    head: <span className="visually-hidden">Actions</span>,
    cell: schedule => (
      <div className="row" style={{ flexWrap: 'nowrap' }}>
        {(['run', schedule.paused ? 'resume' : 'pause', 'times', 'delete'] as const).map(act => (
          <Button key={act} small why={why} onClick={() => setAsked({ act, schedule })} data-testid={`schedule-${act}`}>
            {acts[act].verb}
          </Button>
        ))}
      </div>
    ),
  }
  return (
    <Page title="Schedules" note="plans that start at the times of a cron expression">
      <Filter example="reports/" />
      <View query={query} what="the schedules">
        {data => {
          const rows = data.pages.flatMap(page => page.rows)
          return rows.length === 0 ? (
            <Empty icon="clock" title={filter ? 'No schedule matches this filter' : 'No schedule exists yet'}>
              <p>
                Add one with <code>coordination schedules add</code> or <code>ScheduleClient.PutAsync</code>.
              </p>
            </Empty>
          ) : (
            <>
              <Table
                label="Schedules"
                testId="schedules"
                rows={rows}
                id={row => `${row.tenant} ${row.name}`}
                copy={row => row.name}
                columns={[...columns, actions]}
              />
              <More query={query} shown={rows.length} />
            </>
          )
        }}
      </View>
      {asked && <ScheduleDialog {...asked} onClose={() => setAsked(null)} />}
    </Page>
  )
}
