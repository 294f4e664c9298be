import { Link } from 'wouter'
import { useApi } from '../api/queries'
import type { BallotDetail, OptionView } from '../api/types'
import { ActionButton } from '../operations/ActionButton'
import { Chip, Tag } from '../ui/Chip'
import { Id } from '../ui/Copy'
import { Erased } from '../ui/Erased'
import { plural } from '../ui/format'
import { Icon } from '../ui/Icon'
import { Json } from '../ui/Json'
import { ballotMark } from '../ui/marks'
import { Facts, Page, Panel, Section } from '../ui/Page'
import { revealedText } from '../ui/revealed'
import { Ago, Until, When } from '../ui/Time'
import { TwinToggle } from '../ui/Twin'
import { Untrusted } from '../ui/Untrusted'
import { useParam } from '../ui/urlState'
import { ErrorPanel, View } from '../ui/View'
import { AnswerForm } from './AnswerForm'
import css from './ballots.module.css'
import { Decision, Dissent } from './Decision'
import { QuorumBar } from './QuorumBar'
import { VotesTable } from './VotesTable'

const Option = ({ option, chosen }: { option: OptionView; chosen: boolean }) => (
  <div className={css.option} data-testid="option">
    <header>
      <h3>
        <Untrusted text={option.name} />
      </h3>
      {option.safe && <Tag tone="ok">safe</Tag>}
      {chosen && <Chip mark={{ tone: 'ok', icon: 'check', word: 'Decided' }} />}
    </header>
    {option.argumentsHidden ? (
      <p className="muted row">
        <Icon name="lock" />
        Reading the arguments requires the payload-reader role.
      </p>
    ) : option.arguments === null || option.arguments === undefined ? (
      <p className="muted">This option has no arguments.</p>
    ) : (
      <Json value={option.arguments} label={`Arguments of ${revealedText(option.name)}`} />
    )}
  </div>
)
const Sentences = ({ items, none }: { items: readonly string[]; none: string }) =>
  items.length === 0 ? (
    <p className="muted">{none}</p>
  ) : (
    <ul className={css.list}>
      {items.map(item => (
        <li key={item}>
          <Icon name="chevron" size={10} />
          <Untrusted text={item} />
        </li>
      ))}
    </ul>
  )

const Body = ({ detail }: { detail: BallotDetail }) => {
  const { ballot } = detail
  const [roundText] = useParam('round')
  const rounds = roundText ? detail.rounds.filter(round => String(round.round) === roundText) : detail.rounds
  const open = ballot.status === 'voting' || ballot.status === 'people'
  return (
    <div className={css.twoCol} data-page-copy={ballot.ballotId}>
      <div className="stack" style={{ gap: 24 }}>
        <div className="stack">
          {detail.erasedAt && <Erased what="ballot" at={detail.erasedAt} />}
          <p className={css.question}>
            <Untrusted text={ballot.question} />
          </p>
          <Facts
            items={[
              ['Requester', <Untrusted text={ballot.requester} line />],
              [
                'Policy',
                <>
                  <Untrusted text={ballot.policy} line />{' '}
                  <span className="muted">
                    <Untrusted text={ballot.tier} line />
                  </span>
                </>,
              ],
              ['Voters', ballot.voters],
              ballot.runId !== null && ['Run', <Link href={`/runs/${ballot.runId}/votes`}>open</Link>],
              detail.domain !== null && ['Domain', <Untrusted text={detail.domain} line />],
              ballot.openedAt !== null && ['Opened', <Ago at={ballot.openedAt} suffix=" ago" />],
              ballot.decidedAt
                ? ['Decided', <When at={ballot.decidedAt} />]
                : ballot.endsAt !== null && ['Closes', <Until at={ballot.endsAt} />],
              detail.reported !== null && ['Correct option', <Untrusted text={detail.reported} />],
            ]}
          />
          <Decision detail={detail} />
          {detail.warnings.map(warning => (
            <Panel key={warning} tone="warn" testId="shared-model">
              <div className="row">
                <Icon name="warn" />
                <Untrusted text={warning} />
              </div>
            </Panel>
          ))}
          {detail.refusal && <ErrorPanel error={new Error(detail.refusal.map(problem => problem.message).join('; '))} />}
          {detail.flags.length > 0 && (
            <div className="row">
              {detail.flags.map(flag => (
                <Tag key={flag} tone="warn">
                  <Untrusted text={flag} line />
                </Tag>
              ))}
            </div>
          )}
        </div>
        <Section title="Options" id="options" note="as submitted by the requester">
          <div className={css.options}>
            {detail.options.map(option => (
              <Option key={option.name} option={option} chosen={option.name === ballot.option} />
            ))}
          </div>
          {detail.subjectHidden ? (
            <p className="muted row">
              <Icon name="lock" />
              Reading the subject requires the payload-reader role.
            </p>
          ) : (
            detail.subject !== null &&
            detail.subject !== undefined && (
              <details>
                <summary>Subject of the ballot</summary>
                <Json value={detail.subject} label="The subject" />
              </details>
            )
          )}
          {detail.evidence.length > 0 && (
            <p className="muted">
              Evidence given: <Untrusted text={detail.evidence.join(' · ')} max={300} />
            </p>
          )}
        </Section>
        <Section title="Tally" id="count" note={<Untrusted text={detail.rule} />} actions={<TwinToggle diagram="bar" />}>
          {detail.sealed ? (
            <Panel>
              <div className="row">
                <Icon name="lock" />
                The votes of the {ballot.voters} voters are sealed until voting ends.
              </div>
            </Panel>
          ) : (
            <div className="stack" style={{ gap: 20 }}>
              {rounds.map(round => (
                <QuorumBar key={round.round} round={round} />
              ))}
            </div>
          )}
        </Section>
        <div className={css.said}>
          <p className={css.saidNote}>
            Agents and people wrote the text below. It is shown unchanged and may be wrong or written to persuade.
          </p>
          <Section
            title="Votes"
            id="votes-of-ballot"
            note={detail.answers.length > 0 ? 'as cast before the escalation, followed by the answers of people' : undefined}
          >
            <VotesTable votes={detail.votes} answers={detail.answers} silent={detail.silent} sealed={detail.sealed} />
          </Section>
        </div>
      </div>
      <div className={css.aside}>
        {open && <AnswerForm detail={detail} />}
        <Section title="Dissent" id="dissent">
          <Dissent detail={detail} />
        </Section>
        <Section
          title="What would change the outcome"
          id="flips"
          note={detail.decision?.by === 'people' ? 'of the vote, not of the human decision' : undefined}
        >
          <Sentences
            items={detail.flips}
            none={detail.sealed ? 'This is shown when the votes are unsealed.' : 'No single vote would have changed the outcome.'}
          />
        </Section>
        <Section title="Record" id="record">
          {detail.record.fault ? (
            <Panel tone="bad">
              <div className="row">
                <Icon name="warn" />
                <strong>The record failed verification</strong>
              </div>
              <Untrusted text={detail.record.fault} />
            </Panel>
          ) : (
            <p className="muted">
              {plural(detail.record.lines, 'line')}, complete and unchanged
              {detail.record.hash && (
                <>
                  ; hash <Id id={detail.record.hash} what="hash" />
                </>
              )}
            </p>
          )}
        </Section>
      </div>
    </div>
  )
}

export const BallotPage = ({ params }: { params: Record<string, string | undefined> }) => {
  const id = params.id ?? ''
  const query = useApi<BallotDetail>(`ballot:${id}`, `/ballots/${id}`)
  const detail = query.data
  const target = { targets: [{ ballot: id }] }
  return (
    <Page
      title={detail ? `Ballot: ${revealedText(detail.ballot.question).slice(0, 60)}` : 'Ballot'}
      heading="Ballot"
      crumbs={[{ href: '/consensus', text: 'Ballots' }]}
      note={
        detail && (
          <>
            <Chip mark={ballotMark(detail.ballot)} />
            <span>round {detail.ballot.round}</span>
            {!detail.ballot.decidedAt && detail.ballot.endsAt && (
              <span>
                closes <Until at={detail.ballot.endsAt} />
              </span>
            )}
            <Id id={id} what="ballot id" />
          </>
        )
      }
      actions={detail?.actions
        .filter(offer => offer.kind === 'ballot.report' || offer.kind === 'ballot.cancel')
        .map(offer => (
          <ActionButton
            key={offer.kind}
            offer={offer}
            intent={{
              kind: offer.kind,
              ...target,
              options: detail.options.map(option => option.name),
              about: <Untrusted text={detail.ballot.question} max={200} />,
            }}
          />
        ))}
    >
      <View query={query} what="this ballot" rows={10}>
        {data => <Body detail={data} />}
      </View>
    </Page>
  )
}
