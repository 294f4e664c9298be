import { useState } from 'react'
import { useApi } from '../api/queries'
import type { AdmissionList, AdmissionRow } from '../api/types'
import { useRoleWhy } from '../operations/ActionButton'
import { Button } from '../ui/Button'
import { count, money } from '../ui/format'
import { Page } from '../ui/Page'
import { Table } from '../ui/Table'
import { Untrusted } from '../ui/Untrusted'
import { View } from '../ui/View'
import { Callers } from './Callers'
import { type Edit, LimitDialog } from './LimitDialog'
import { draftOf, isDefault } from './limits'
import { Queues } from './Queues'

const added: Edit = { verb: 'set', draft: { scope: 'agent', name: '', runs: '', atOnce: '', usdPerDay: '' }, exists: false }

export const AdmissionPage = () => {
  // Refusals appear on the overview, so its topic announces them.
  const query = useApi<AdmissionList>('overview', '/admission')
  const [edit, setEdit] = useState<Edit | null>(null)
  const why = useRoleWhy('operator')
  const actions = (row: AdmissionRow) => (
    <div className="row">
      <Button
        small
        why={why}
        onClick={() => setEdit({ verb: 'set', draft: draftOf(row), exists: !isDefault(row) })}
        data-testid="limit-edit"
      >
        {isDefault(row) ? 'Override…' : 'Edit…'}
      </Button>
      {!isDefault(row) && (
        <Button small why={why} onClick={() => setEdit({ verb: 'remove', draft: draftOf(row), exists: true })} data-testid="limit-remove">
          Remove…
        </Button>
      )}
    </div>
  )
  return (
    <Page
      title="Admission limits"
      note="A run beyond a limit is refused or queued. The defaults apply only to the HTTP API"
      actions={
        <Button why={why} onClick={() => setEdit(added)} data-testid="limit-add">
          Add a limit…
        </Button>
      }
    >
      <View query={query} what="the admission limits">
        {({ limits, callers, queues }) => (
          <div className="stack" style={{ gap: 24 }}>
            <Table
              label="Admission limits"
              testId="limits"
              rows={limits}
              id={row => row.id}
              copy={row => row.id}
              tone={row => (row.refusals > 0 ? 'warn' : undefined)}
              columns={[
                { key: 'id', head: 'Limit', wide: true, cell: row => <Untrusted text={row.id} mono /> },
                { key: 'runs', head: 'Unfinished runs', align: 'end', cell: row => (row.runs === null ? '–' : count(row.runs)) },
                { key: 'atOnce', head: 'At once', align: 'end', cell: row => (row.atOnce === null ? '–' : count(row.atOnce)) },
                {
                  key: 'usd',
                  head: 'Per day',
                  align: 'end',
                  cell: row => (row.usdPerDay === null ? '–' : money(row.usdPerDay * 1_000_000)),
                },
                { key: 'refusals', head: 'Refusals', hint: 'In the last ten minutes', align: 'end', cell: row => count(row.refusals) },
                { key: 'actions', head: 'Actions', nowrap: true, cell: actions },
              ]}
            />
            {queues.length > 0 && <Queues queues={queues} />}
            {callers.length > 0 && <Callers callers={callers} />}
          </div>
        )}
      </View>
      {edit && <LimitDialog edit={edit} onClose={() => setEdit(null)} />}
    </Page>
  )
}
