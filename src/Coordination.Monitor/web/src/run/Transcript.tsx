import { createContext, use, useState } from 'react'
import type {
  Payload,
  TranscriptAnswer,
  TranscriptCall,
  TranscriptEntry,
  TranscriptMessage,
  TranscriptOutcome,
  TranscriptTool,
} from '../api/types'
import { Button } from '../ui/Button'
import { Tag } from '../ui/Chip'
import { bytes, compact, count, duration } from '../ui/format'
import { Icon } from '../ui/Icon'
import { Json } from '../ui/Json'
import type { Seen } from '../ui/JsonTree'
import { Markdown } from '../ui/Markdown'
import { effectMark, words } from '../ui/marks'
import { revealedText } from '../ui/revealed'
import { When } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { callCost } from './calls'
import { inOrderOfExecution } from './executionOrder'
import css from './transcript.module.css'

/** Tells the messages of a step which texts the transcript has already shown. */
export const SeenTexts = createContext<Seen | undefined>(undefined)

const Note = ({ text }: { text: string | null }) =>
  text !== null && (
    <p className="muted">
      <Untrusted text={text} />
    </p>
  )

const Figures = ({ outcome }: { outcome: TranscriptOutcome | null }) =>
  outcome && (
    <span className={css.figures}>
      {outcome.inputTokens !== null && (
        <span>
          {compact(outcome.inputTokens)} in · {compact(outcome.outputTokens ?? 0)} out
        </span>
      )}
      {outcome.costMicroUsd !== null ? <span>{callCost(outcome)}</span> : outcome.inputTokens !== null && <span>cost unknown</span>}
      {outcome.durationMs !== null && <span>{outcome.durationMs === 0 ? '< 1 ms' : duration(outcome.durationMs)}</span>}
    </span>
  )

const Status = ({ outcome }: { outcome: TranscriptOutcome | null }) =>
  outcome === null ? (
    <Tag>no outcome recorded</Tag>
  ) : outcome.code !== null ? (
    <Tag tone="bad">{revealedText(outcome.code)}</Tag>
  ) : (
    outcome.status !== null && outcome.status !== 'succeeded' && <Tag tone="warn">{effectMark(outcome.status).word}</Tag>
  )

const Value = ({ label, value }: { label: string; value: unknown }) => {
  const line = JSON.stringify(value) ?? ''
  return (
    value !== null && (
      <div>
        <span className={css.label}>{label}</span>
        {typeof value !== 'string' && line.length > 160 ? (
          <Json value={value} label={label} folds />
        ) : (
          <Untrusted text={typeof value === 'string' ? value : line} mono max={600} none="empty" />
        )}
      </div>
    )
  )
}

/** The framework's agent that has made a call. */
export const AgentTag = ({ agent }: { agent: string | null | undefined }) =>
  agent && (
    <span className="truncate" title="Agent" data-testid="call-agent">
      by <Untrusted text={agent} line />
    </span>
  )

/** A tool call with its result. */
const ToolCard = ({ tool }: { tool: TranscriptTool }) => (
  <div
    className={css.card}
    data-testid="tool-card"
    data-write={tool.write || undefined}
    data-failed={tool.outcome?.code ? true : undefined}
  >
    <div className="row">
      <Icon name={tool.write ? 'bolt' : tool.write === false ? 'search' : 'gear'} />
      <strong className="truncate">
        <Untrusted text={tool.name} line />
      </strong>
      <AgentTag agent={tool.agent} />
      {tool.write && <Tag tone="warn">write</Tag>}
      {tool.write === false && <span className="muted">read</span>}
      {(tool.outcome !== null || tool.result === null) &&
        (tool.followedBy === null ? (
          <Status outcome={tool.outcome} />
        ) : (
          <span className="muted">left to the agent’s code, which went on with call {tool.followedBy}</span>
        ))}
      {tool.tries > 1 && <span className="muted">{tool.tries} tries</span>}
      <span className="grow" />
      <Figures outcome={tool.outcome} />
    </div>
    <div className={css.values}>
      <Value label="Arguments" value={tool.arguments} />
      <Value label="Result" value={tool.result ?? tool.outcome?.detail ?? null} />
    </div>
  </div>
)

/** A question with its answer. */
const AnswerCard = ({ answer: { questionId, question, toolCall, value, by, at } }: { answer: TranscriptAnswer }) => {
  const verdict = toolCall === null || typeof value !== 'boolean' ? null : value ? 'Approved' : 'Rejected'
  return (
    <div className={css.card} data-testid="answer-card" data-answer={verdict ?? 'Answered'}>
      <div className="row">
        {verdict === 'Approved' && <Icon name="check" />}
        <strong className="truncate">
          {verdict ?? 'Answered'} {by === null ? 'with the default answer' : <Untrusted text={`by ${by}`} line />}
        </strong>
        <span className="grow" />
        <span className="muted">
          <When at={at} />
        </span>
      </div>
      <div className={css.values}>
        <Value label="Question" value={toolCall === null ? (question ?? questionId) : `May the agent call ${toolCall}?`} />
        {verdict === null && <Value label="Answer" value={value} />}
      </div>
    </div>
  )
}

/** An answer is never folded, even if it repeats an earlier text. */
const MessageText = ({ text, isAnswer }: { text: string; isAnswer: boolean }) => {
  const [open, setOpen] = useState(false)
  const seen = use(SeenTexts)
  const known = isAnswer ? null : seen?.(text)
  return (
    <>
      {known && (
        <div>
          <Button
            small
            look="quiet"
            className={css.repeated}
            icon={open ? 'down' : 'chevron'}
            aria-expanded={open}
            onClick={() => setOpen(!open)}
          >
            {count(known.length)} characters as in {revealedText(known.where)}
          </Button>
        </div>
      )}
      <Markdown text={known && !open ? text.slice(known.length) : text} max={open ? Infinity : isAnswer ? 4_000 : 1_200} />
    </>
  )
}

const Said = ({ who, kind, text }: { who: string; kind: string; text: string | null }) => (
  <div className={css.message} data-kind={kind}>
    <span className={css.label}>
      <Untrusted text={who} line />
    </span>
    <div>{text ? <MessageText text={text} isAnswer={kind === 'answer'} /> : <span className="muted">empty</span>}</div>
  </div>
)

const Messages = ({ messages, kind }: { messages: readonly TranscriptMessage[]; kind: 'prompt' | 'answer' }) =>
  messages.flatMap((message, index) =>
    message.parts.map((part, place) =>
      part.tool ? (
        <ToolCard key={`${index} ${place}`} tool={part.tool} />
      ) : (
        <Said
          key={`${index} ${place}`}
          who={part.kind === 'reasoning' ? 'reasoning' : message.role}
          kind={part.kind === 'reasoning' ? 'reasoning' : kind}
          text={part.text}
        />
      ),
    ),
  )

/** What a model call adds to the conversation. */
export const Exchange = ({
  call,
  quiet = false,
}: {
  call: TranscriptCall
  /** The previous call had the same note. */ quiet?: boolean
}) => (
  <>
    {!quiet && <Note text={call.promptNote} />}
    <Note text={call.options} />
    {call.instructions !== null && <Said who="instructions" kind="prompt" text={call.instructions} />}
    <Messages messages={call.prompt} kind="prompt" />
    <Messages messages={call.answer} kind="answer" />
    <Note text={call.answerNote} />
  </>
)

const usualFinish: ReadonlySet<string> = new Set(['stop', 'tool_calls'])

const ModelCall = ({ call, quiet }: { call: TranscriptCall; quiet: boolean }) => (
  <>
    <div className="row">
      <strong className="truncate">
        Call {call.number}: <Untrusted text={call.model} line />
      </strong>
      <AgentTag agent={call.agent} />
      <Status outcome={call.outcome} />
      {call.finishReason !== null && (
        <Tag tone={usualFinish.has(call.finishReason) ? undefined : 'warn'} title="Finish reason">
          {revealedText(call.finishReason)}
        </Tag>
      )}
      <span className="grow" />
      <Figures outcome={call.outcome} />
    </div>
    <Exchange call={call} quiet={quiet} />
    <Note text={call.outcome?.detail ?? null} />
  </>
)

const phaseOf = (entry: TranscriptEntry | undefined): string => (entry?.compensating ? 'Compensation' : `Attempt ${entry?.attempt ?? 1}`)

export const Entries = ({ entries }: { entries: readonly TranscriptEntry[] }) => {
  const calls = entries.flatMap(entry => entry.call ?? [])
  const rows = inOrderOfExecution(entries)
  return (
    entries.length > 0 && (
      <ol className={css.entries}>
        {rows.map((entry, index) => (
          <li key={index}>
            {phaseOf(entry) !== phaseOf(rows[index - 1]) && <h3>{phaseOf(entry)}</h3>}
            {entry.call && <ModelCall call={entry.call} quiet={entry.call.promptNote === calls[entry.call.number - 2]?.promptNote} />}
            {entry.tool && <ToolCard tool={entry.tool} />}
            {entry.answer ? <AnswerCard answer={entry.answer} /> : entry.note !== null && <Said who="note" kind="note" text={entry.note} />}
          </li>
        ))}
      </ol>
    )
  )
}

/** What the models of a step have answered, or the step's output if they wrote no text. */
export const Answers = ({ entries, payloads }: { entries: readonly TranscriptEntry[]; payloads: readonly Payload[] }) => {
  const messages = entries
    .flatMap(entry => entry.call?.answer ?? [])
    .map(({ role, parts }) => ({ role, parts: parts.filter(part => part.kind === 'text' && part.text) }))
  return messages.some(({ parts }) => parts.length > 0) ? (
    <Messages messages={messages} kind="answer" />
  ) : (
    <Bodies payloads={payloads} kinds={['output']} />
  )
}

export const Body = ({ title, value, seen }: { title: string; value: unknown; seen?: Seen }) => (
  <div className={css.body}>
    <h3>{title}</h3>
    <Json value={value} label={title} folds seen={seen} />
  </div>
)

const payloadTitles: Record<string, string> = {
  input: 'Input',
  'undo-input': 'Compensation input',
  answer: 'Human answer',
  output: 'Output',
}

export const Bodies = ({ payloads, kinds, seen }: { payloads: readonly Payload[]; kinds: readonly string[]; seen?: Seen }) =>
  kinds.flatMap(kind =>
    payloads
      .filter(one => one.kind === kind)
      .map(one => (
        <Body
          key={`${kind} ${one.seq}`}
          title={`${payloadTitles[kind] ?? words(kind)}${one.bytes > 1_048_576 ? ` (${bytes(one.bytes)}, too large to show in full)` : ''}`}
          value={one.body}
          seen={seen}
        />
      )),
  )
