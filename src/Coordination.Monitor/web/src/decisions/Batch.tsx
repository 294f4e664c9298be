import { useQueries } from '@tanstack/react-query'
import { getJson } from '../api/client'
import { still } from '../api/queries'
import type { BallotDetail, OpenDecision } from '../api/types'
import { approvedBy, ownSubject } from '../ballots/approval'
import { Objections } from '../ballots/Stakes'
import { amountsOf, totalsOf } from '../ui/amounts'
import control from '../ui/control.module.css'
import { withCents } from '../ui/format'
import { Amounts } from '../ui/Json'
import { Untrusted } from '../ui/Untrusted'
import css from './decisions.module.css'
import { nameOf } from './queue'

/** The details of the ballots in a batch, by decision id. An entry is missing until it has loaded. */
export const useBallots = (decisions: readonly OpenDecision[]): { details: ReadonlyMap<string, BallotDetail>; failed: boolean } => {
  const ballots = decisions.filter(one => one.ballot !== null)
  const queries = useQueries({
    queries: ballots.map(one => {
      const path = `/ballots/${one.ballot?.ballotId}`
      // Votes and arguments do not change after escalation, and each read is audited.
      return {
        queryKey: [still, path],
        queryFn: ({ signal }: { signal: AbortSignal }) => getJson<BallotDetail>(path, signal),
        staleTime: 60_000,
      }
    }),
  })
  return {
    details: new Map(ballots.flatMap((one, index) => (queries[index]?.data ? [[one.id, queries[index].data] as const] : []))),
    failed: queries.some(query => query.isError),
  }
}

const Ballot = ({ detail }: { detail: BallotDetail }) => (
  <div className={css.member}>
    {[...detail.options.map(option => [option.name, option.arguments] as const), ['Subject', ownSubject(detail)] as const].map(
      ([name, payload], index) =>
        payload !== null &&
        payload !== undefined && (
          <div key={index}>
            <Amounts amounts={amountsOf(payload)} />
            <span className="muted">
              <Untrusted text={name} />: <Untrusted text={JSON.stringify(payload)} mono />
            </span>
          </div>
        ),
    )}
    <Objections detail={detail} />
  </div>
)

interface Props {
  others: readonly OpenDecision[]
  /** The open decision and the others that are ticked. */ chosen: readonly OpenDecision[]
  details: ReadonlyMap<string, BallotDetail>
  option: string | null | undefined
  leave: (id: string, out: boolean) => void
}

/** The other decisions that get the same answer, each with its amounts and objections, and the total that the answer approves. */
export const Batch = ({ others, chosen, details, option, leave }: Props) => {
  const amounts = chosen.map(one => {
    const detail = details.get(one.id)
    return detail ? amountsOf(approvedBy(detail, option ?? null)) : null
  })
  const totals = amounts.includes(null) ? [] : totalsOf(amounts.flatMap(one => one ?? []))
  const without = amounts.filter(one => one?.length === 0).length
  return (
    <>
      <fieldset className={css.together} data-testid="together">
        <legend>These decisions get the same answer</legend>
        <ul>
          {others.map(one => {
            const detail = details.get(one.id)
            return (
              <li key={one.id}>
                <label className="row">
                  <input
                    type="checkbox"
                    className={control.check}
                    checked={chosen.includes(one)}
                    onChange={event => leave(one.id, !event.target.checked)}
                  />
                  <span className="grow">
                    <Untrusted text={withCents(nameOf(one))} />
                  </span>
                </label>
                {detail && <Ballot detail={detail} />}
              </li>
            )
          })}
        </ul>
      </fieldset>
      {totals.length > 0 && (
        <div data-testid="batch-total">
          Total of the {chosen.length} selected decisions{without > 0 && `, of which ${without} have no recognized amount`}:
          <Amounts amounts={totals} />
        </div>
      )}
    </>
  )
}
