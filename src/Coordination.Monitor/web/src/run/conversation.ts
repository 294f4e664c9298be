import { pretty } from '../ui/format'

/** One thing that was said in a conversation with a model. */
export interface Turn {
  role: string
  text: string
}

const record = (value: unknown): Record<string, unknown> | null =>
  value !== null && typeof value === 'object' && !Array.isArray(value) ? (value as Record<string, unknown>) : null
const list = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])

const partText = (part: unknown): string => {
  const { text, name, arguments: given, result } = record(part) ?? {}
  if (typeof text === 'string') return text
  if (typeof name === 'string') return `Tool call: ${name}(${given === undefined || given === null ? '' : JSON.stringify(given)})`
  if (result !== undefined) return `Tool result: ${pretty(result)}`
  return pretty(part)
}

/**
 * What a model was asked or has answered, as turns: messages as Microsoft.Extensions.AI writes them, with the instructions first. Null: it is something else,
 * and shown as it is.
 */
export const turnsOf = (value: unknown): readonly Turn[] | null => {
  // What was asked is kept with the names of the model.
  const whole = record(record(value)?.prompt) ?? record(value)
  const messages = list(whole?.messages)
  if (!whole || messages.length === 0) return null
  const turns = messages.map(message => {
    const { role, contents } = record(message) ?? {}
    return { role: typeof role === 'string' ? role : 'unknown', text: list(contents).map(partText).join('\n') }
  })
  return typeof whole.instructions === 'string' ? [{ role: 'system', text: whole.instructions }, ...turns] : turns
}
/**
 * The turns that each call adds to a conversation. A request repeats the earlier requests and answers, so the part of it that the
 * transcript already has is left out.
 */
export const transcriptOf = (calls: readonly { asked: unknown; answered: unknown }[]): readonly (readonly Turn[])[] => {
  let known: readonly Turn[] = []
  return calls.map(call => {
    const [asked, answered] = [turnsOf(call.asked) ?? [], turnsOf(call.answered) ?? []]
    const first = asked.findIndex((turn, index) => turn.role !== known[index]?.role || turn.text !== known[index].text)
    known = [...asked, ...answered]
    return [...(first < 0 ? [] : asked.slice(first)), ...answered]
  })
}
