import type { BallotDetail, OptionView, VoteView } from '../api/types'

const isGiven = (value: unknown): boolean => value !== null && value !== undefined
export const hasArguments = (option: OptionView): boolean => option.argumentsHidden || isGiven(option.arguments)

/** The subject, unless it only repeats the arguments of an option. */
export const ownSubject = ({ subject, options }: Pick<BallotDetail, 'subject' | 'options'>): unknown =>
  isGiven(subject) && !options.some(option => JSON.stringify(option.arguments) === JSON.stringify(subject)) ? subject : null

/** The payload that an answer approves: the option's arguments, or the subject if no option has arguments. */
export const approvedBy = (detail: Pick<BallotDetail, 'subject' | 'options'>, name: string | null): unknown => {
  const option = detail.options.find(item => item.name === name)
  if (!option) return null
  return detail.options.some(hasArguments) ? (option.arguments ?? null) : option.safe ? null : (detail.subject ?? null)
}

/** Why this user may not choose an option on the page: it approves a payload that they cannot read. Null if they may. */
export const unseen = (detail: Pick<BallotDetail, 'subjectHidden' | 'options'>, name: string | null | undefined): string | null => {
  const option = detail.options.find(item => item.name === name)
  const isHidden = option && (detail.options.some(hasArguments) ? option.argumentsHidden : detail.subjectHidden && !option.safe)
  return isHidden ? 'You cannot approve what you cannot see. This option requires the payload-reader role.' : null
}

/**
 * The votes that an approver must read: dissent, vetoes, and each voter's last vote if it is against an option that acts. The last kind
 * matters when the majority objects, or no option leads.
 */
export const objectionsOf = ({ votes, options }: Pick<BallotDetail, 'votes' | 'options'>): readonly VoteView[] => {
  const acting = options.some(hasArguments) ? options.filter(hasArguments) : options.filter(option => !option.safe)
  const last = new Map(votes.map(vote => [vote.voter, vote]))
  return votes.filter(
    vote => vote.dissents || vote.veto !== null || (last.get(vote.voter) === vote && acting.some(option => option.name !== vote.choice)),
  )
}
