import { expect, it } from 'vitest'
import { transcriptOf } from './conversation'

const said = (...texts: string[]) => ({ messages: texts.map(text => ({ role: text[0], contents: [{ text }] })) })

it('a transcript has each message once', () =>
  expect(
    transcriptOf([
      { asked: said('system', 'user'), answered: said('answer 1') },
      { asked: said('system', 'user', 'answer 1', 'tool'), answered: said('answer 2') },
      { asked: null, answered: said('answer 3') },
    ]).map(turns => turns.map(turn => turn.text)),
  ).toEqual([['system', 'user', 'answer 1'], ['tool', 'answer 2'], ['answer 3']]))
