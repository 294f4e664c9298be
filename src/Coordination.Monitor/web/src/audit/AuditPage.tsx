import { queryString } from '../api/client'
import { still, useApi, usePages } from '../api/queries'
import type { AuditPage as Audit, AuditKindList } from '../api/types'
import { Button } from '../ui/Button'
import control from '../ui/control.module.css'
import { Page } from '../ui/Page'
import { revealedText } from '../ui/revealed'
import { useParams } from '../ui/urlState'
import { Empty, More, View } from '../ui/View'
import { AuditTable } from './AuditTable'

const guid = /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i

export const AuditPage = (_: { params: Record<string, string | undefined> }) => {
  const [params, set] = useParams()
  const [actor, kind, run] = [params.get('actor') ?? '', params.get('kind') ?? '', params.get('run') ?? '']
  const whole = guid.test(run)
  // Refetch when an operation changes.
  const query = usePages<Audit>('operations', `/audit${queryString({ actor, kind, run: whole ? run : null })}`)
  const declared = useApi<AuditKindList>(still, '/audit/kinds', { staleTime: Infinity }).data?.kinds ?? []
  const filtered = actor !== '' || kind !== '' || run !== ''
  return (
    <Page title="Audit log" note="Every action with its user, reason and outcome, including refused and forbidden attempts">
      <div className="row">
        <label className="row">
          User{' '}
          <input
            className={control.input}
            style={{ width: 180 }}
            placeholder="Exact user name"
            value={actor}
            onChange={event => set({ actor: event.target.value })}
          />
        </label>
        <label className="row">
          Action{' '}
          <select className={control.input} style={{ width: 190 }} value={kind} onChange={event => set({ kind: event.target.value })}>
            <option value="">All actions</option>
            {declared.map(key => (
              <option key={key} value={key}>
                {revealedText(key)}
              </option>
            ))}
          </select>
        </label>
        <label className="row">
          Run{' '}
          <input
            className={`${control.input} mono`}
            style={{ width: 300 }}
            placeholder="Full run id"
            aria-invalid={(run !== '' && !whole) || undefined}
            value={run}
            onChange={event => set({ run: event.target.value.trim() })}
          />
        </label>
        {run !== '' && !whole && <span className="muted">Enter the full run id (36 characters).</span>}
        {filtered && (
          <Button icon="cross" look="quiet" onClick={() => set({ actor: null, kind: null, run: null })}>
            Clear
          </Button>
        )}
      </div>
      <View query={query} what="the audit log">
        {data => {
          const rows = data.pages.flatMap(page => page.rows)
          return rows.length === 0 ? (
            filtered ? (
              <Empty icon="search" title="No entry matches this filter">
                <Button onClick={() => set({ actor: null, kind: null, run: null })}>Show all entries</Button>
              </Empty>
            ) : (
              <Empty icon="audit" title="The audit log is empty">
                <p>Every action and every read of a payload is recorded here.</p>
              </Empty>
            )
          ) : (
            <>
              <AuditTable rows={rows} />
              <More query={query} shown={rows.length} />
            </>
          )
        }}
      </View>
    </Page>
  )
}
