import { describe, expect, it } from 'vitest'
import type { OptionView, VoteView } from '../api/types'
import { approvedBy, objectionsOf, unseen } from './approval'

const option = (name: string, more: Partial<OptionView> = {}) => ({
  name,
  arguments: null,
  argumentsHidden: false,
  safe: false,
  follows: null,
  ...more,
})
const vote = (voter: string, choice: string, dissents = false) => ({ voter, choice, dissents, veto: null }) as VoteView
const options = [option('refund', { arguments: { cents: 5 } }), option('review')]

describe('what an approver must see', () => {
  it('includes the objections of a majority, not only those of dissenters', () =>
    expect(
      objectionsOf({ options, votes: [vote('a', 'review'), vote('b', 'review'), vote('c', 'refund', true)] }).map(one => one.voter),
    ).toEqual(['a', 'b', 'c']))
  it('leaves out votes for the payment', () =>
    expect(objectionsOf({ options, votes: [vote('a', 'refund'), vote('b', 'review', true)] }).map(one => one.voter)).toEqual(['b']))
  it('is the subject if no option has arguments', () => {
    const plain = [option('yes'), option('no', { safe: true })]
    expect(['yes', 'no', null].map(name => approvedBy({ options: plain, subject: { cents: 5 } }, name))).toEqual([{ cents: 5 }, null, null])
    expect(['yes', 'no', null].map(name => unseen({ options: plain, subjectHidden: true }, name) !== null)).toEqual([true, false, false])
  })
})
