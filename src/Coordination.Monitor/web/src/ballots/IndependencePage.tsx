import { still, useApi } from '../api/queries'
import type { IndependenceReport, ConfidenceInterval, PolicyIndependence, QuorumComparison } from '../api/types'
import control from '../ui/control.module.css'
import { count, decimal, plural } from '../ui/format'
import { Page, Panel } from '../ui/Page'
import { Table } from '../ui/Table'
import { Untrusted } from '../ui/Untrusted'
import { useParam } from '../ui/urlState'
import { Empty, View } from '../ui/View'
import css from './independence.module.css'

const periods = [
  ['30', '30 days'],
  ['', '90 days'],
  ['365', '1 year'],
] as const
const verdicts = new Map([
  ['better', 'Yes'],
  ['worse', 'No, it is worse'],
  ['unclear', 'Not shown'],
])
const tenths = (value: number): string => value.toFixed(1)
const points = (share: number): string => tenths(100 * share)
const tooFew = <span className="muted">too few ballots</span>

const Estimate = ({ of, format, unit = '' }: { of: ConfidenceInterval; format: (value: number) => string; unit?: string }) => (
  <span className={css.estimate}>
    <strong>{`${format(of.value)}${unit}`}</strong> <span>{`(${format(of.low)} to ${format(of.high)})`}</span>
  </span>
)

const Comparison = ({ quorum }: { quorum: QuorumComparison }) => (
  <>
    <p className={css.figure}>{verdicts.get(quorum.verdict)}</p>
    <p>
      Its advantage over <Untrusted text={quorum.bestVoter} line /> is <Estimate of={quorum.advantage} format={points} unit=" points" />. It
      was right in <Estimate of={quorum.accuracy} format={points} unit=" %" /> of the {plural(quorum.ballots, 'ballot')} that it decided.
    </p>
  </>
)

const Matrix = ({ policy }: { policy: PolicyIndependence }) => {
  const pairs = new Map(policy.pairs.map(pair => [`${pair.first} ${pair.second}`, pair]))
  const cell = (row: string, column: string) => {
    const correlation = (pairs.get(`${row} ${column}`) ?? pairs.get(`${column} ${row}`))?.correlation
    if (correlation === undefined) return '–'
    if (correlation === null) return tooFew
    const strength = Math.round(30 * Math.max(0, correlation.value))
    return (
      <span className={css.cell} style={{ background: `color-mix(in srgb, var(--bad) ${strength}%, transparent)` }}>
        <Estimate of={correlation} format={decimal} />
      </span>
    )
  }
  return (
    <Table
      label={`Accuracy and error correlations under ${policy.policy} in ${policy.tenant}`}
      testId="correlations"
      rows={policy.voters}
      id={row => row.voter}
      columns={[
        { key: 'voter', head: 'Voter', cell: row => <Untrusted text={row.voter} line /> },
        { key: 'votes', head: 'Votes', align: 'end', cell: row => count(row.votes) },
        { key: 'accuracy', head: 'Accuracy', nowrap: true, cell: row => <Estimate of={row.accuracy} format={points} unit=" %" /> },
        ...policy.voters.map(other => ({
          key: `with ${other.voter}`,
          head: <Untrusted text={`Errors with ${other.voter}`} line />,
          nowrap: true,
          cell: (row: { voter: string }) => cell(row.voter, other.voter),
        })),
      ]}
    />
  )
}

const Policy = ({ policy }: { policy: PolicyIndependence }) => (
  <section className="stack" data-testid="policy">
    <h2>
      <Untrusted text={policy.policy} line />{' '}
      <span className={css.scope}>
        tenant <Untrusted text={policy.tenant} line />, {plural(policy.ballots, 'reported ballot')}
      </span>
    </h2>
    <div className={css.summary}>
      <Panel testId="effective-voters">
        <h3>Effective voters</h3>
        <p className={css.figure}>{policy.effectiveVoters ? <Estimate of={policy.effectiveVoters} format={tenths} /> : tooFew}</p>
        <p>The number of independent voters that would be as informative as these {policy.voters.length}.</p>
      </Panel>
      <Panel testId="quorum">
        <h3>Does the quorum beat its best member?</h3>
        {policy.quorum ? <Comparison quorum={policy.quorum} /> : <p className={css.figure}>{tooFew}</p>}
      </Panel>
    </div>
    <Matrix policy={policy} />
    {policy.notes.map(note => (
      <p key={note} className="muted">
        {note}
      </p>
    ))}
  </section>
)

export const IndependencePage = (_: { params: Record<string, string | undefined> }) => {
  const [days, setDays] = useParam('days')
  // The report reads thousands of records, so it has no live topic.
  const query = useApi<IndependenceReport>(still, days ? `/independence?days=${encodeURIComponent(days)}` : '/independence')
  return (
    <Page title="Voter independence" crumbs={[{ href: '/consensus', text: 'Ballots' }]} note="Whether the voters of a policy err together">
      <span className={control.segments} role="group" aria-label="Period" style={{ justifySelf: 'start' }}>
        {periods.map(([key, name]) => (
          <button key={key} type="button" aria-pressed={days === key} onClick={() => setDays(key)}>
            {name}
          </button>
        ))}
      </span>
      <View query={query} what="the report">
        {report =>
          report.policies.length === 0 ? (
            <Empty icon="vote" title="No outcome has been reported yet">
              <p>Report the correct option of decided ballots in this period, and their policies appear here.</p>
            </Empty>
          ) : (
            <div className="stack" style={{ gap: 28 }}>
              <p className="muted">
                A correlation of 0 means that two voters err independently, and 1 that they always err together. Parentheses hold 95 %
                intervals. No weight is changed.{report.isCutOff && ' Only the latest ballots of the period were read.'}
              </p>
              {report.policies.map(policy => (
                <Policy key={`${policy.tenant} ${policy.policy}`} policy={policy} />
              ))}
            </div>
          )
        }
      </View>
    </Page>
  )
}
