import type { BallotDetail } from '../api/types'
import { Icon } from '../ui/Icon'
import { Json } from '../ui/Json'
import { revealedText } from '../ui/revealed'
import { Untrusted } from '../ui/Untrusted'
import { hasArguments, objectionsOf, ownSubject } from './approval'
import css from './stakes.module.css'

export const Objections = ({ detail }: { detail: BallotDetail }) => {
  const votes = objectionsOf(detail)
  return (
    votes.length > 0 && (
      <ul className={css.objections} aria-label="Dissent and objections">
        {votes.map((vote, index) => (
          <li key={index}>
            <strong>
              <Untrusted text={vote.voter} />
            </strong>{' '}
            voted <Untrusted text={vote.choice} />: <Untrusted text={vote.rationale} none="no reason given" />
            {vote.veto && (
              <div>
                <strong>Veto:</strong> <Untrusted text={vote.veto.reason} />
              </div>
            )}
          </li>
        ))}
      </ul>
    )
  )
}

/** What a ballot would carry out and who objects. Every form that answers a ballot shows it above its button. */
export const Stakes = ({ detail }: { detail: BallotDetail }) => {
  const subject = ownSubject(detail)
  return (
    <div className={css.stakes} data-testid="stakes">
      {detail.options.filter(hasArguments).map(option => (
        <div key={option.name} className={css.payload}>
          <span className="muted">
            Arguments of <Untrusted text={option.name} />
          </span>
          {option.argumentsHidden ? (
            <p className="row">
              <Icon name="lock" />
              Reading them requires the payload-reader role.
            </p>
          ) : (
            <Json value={option.arguments} label={`Arguments of ${revealedText(option.name)}`} />
          )}
        </div>
      ))}
      {subject !== null && (
        <div className={css.payload}>
          <span className="muted">Subject</span>
          <Json value={subject} label="Subject" />
        </div>
      )}
      <Objections detail={detail} />
    </div>
  )
}
