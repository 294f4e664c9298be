import type { StepTranscript } from '../api/types'
import type { Seen } from '../ui/JsonTree'

/** Shorter texts are never folded. */
const blockLength = 120

/** A trie of blocks of text, so that a lookup takes time in proportion to the text. */
interface Block {
  /** The first text that has this block, and its place in the transcript. */ text: string
  place: number
  next: Map<string, Block>
}

const stringsIn = (value: unknown): string[] =>
  typeof value === 'string' ? [value] : typeof value === 'object' && value !== null ? Object.values(value).flatMap(stringsIn) : []

const sections = ['input', 'messages', 'output'] as const
export type Section = (typeof sections)[number]

const textsOf = (step: StepTranscript, section: Section): string[] =>
  section === 'messages'
    ? step.entries.flatMap(({ call }) =>
        call ? stringsIn([call.instructions, [...call.prompt, ...call.answer].map(message => message.parts.map(part => part.text))]) : [],
      )
    : step.payloads.filter(payload => payload.kind === section).flatMap(payload => stringsIn(payload.body))

/** Finds the beginning of a text that an earlier step, or an earlier section of the same step, has shown. */
export const repeatsIn = (steps: readonly StepTranscript[]): ((step: number, section: Section) => Seen) => {
  const places = steps.flatMap(step => sections.map(section => ({ step, section })))
  const root = new Map<string, Block>()
  const whole = new Map<string, number>()
  for (const [place, { step, section }] of places.entries()) {
    for (const text of textsOf(step, section).filter(one => one.length >= blockLength)) {
      if (!whole.has(text)) whole.set(text, place)
      for (let at = 0, blocks = root; at + blockLength <= text.length; at += blockLength) {
        const key = text.slice(at, at + blockLength)
        const block: Block = blocks.get(key) ?? { text, place, next: new Map() }
        blocks.set(key, block)
        blocks = block.next
      }
    }
  }
  const where = (place: number) => `the ${places[place]?.section} of ${places[place]?.step.stepId}`
  return (step, section) => text => {
    const place = step * sections.length + sections.indexOf(section)
    const first = whole.get(text) ?? place
    if (first < place) return { length: text.length, where: where(first) }
    let found: Block | undefined
    let length = 0
    for (;;) {
      const block: Block | undefined = (found?.next ?? root).get(text.slice(length, length + blockLength))
      if (!block || block.place >= place) break
      found = block
      length += blockLength
    }
    if (!found) return null
    while (length < text.length && text[length] === found.text[length]) length++
    // A fold never ends inside a word or a number.
    if (/\S/.test(text[length] ?? '')) while (/\S/.test(text[length - 1] ?? '')) length--
    return length < blockLength ? null : { length, where: where(found.place) }
  }
}
