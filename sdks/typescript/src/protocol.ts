// The messages that the gateway sends, as docs/reference/gateway-protocol.md describes them.

export const PROTOCOL = 2

interface ScopeMessage {
  scope: number
  /** Set by the SDK if the message has an integer that a number cannot hold. */
  inexact?: boolean
  /** Set if an earlier execution has run the code that the message continues. */
  isReplay?: boolean
  /** When the gateway wants the bodies of the model calls that follow. An older gateway wants each inside its request. */
  bodies?: 'atOnce' | 'onRequest'
}

export interface StartMessage extends ScopeMessage {
  type: 'start'
  contract: string
  agentType?: string | null
  method: 'execute' | 'compensate' | 'cleanUp' | 'undo' | 'vote' | 'read'
  /** Set in an offline replay and a deployment check, which send no request outside the context. */
  isOffline?: boolean
  question?: unknown
  input?: unknown
  /** Set if the gateway needs the input as the schema has converted it. */
  reportsInput?: boolean
  output?: unknown
  effects?: unknown[]
  conversation?: unknown
  defaults?: string
  behaviors?: string[]
  /** Set if the gateway knows the `check` of a model call. */
  checksAnswers?: boolean
  runId: string
  rootRunId: string
  stepId: string
  attempt: number
  tenant: string
  caller?: { subject: string; claims?: Record<string, string[]> | null; team?: string | null } | null
  requestBody?: Record<string, unknown> | null
  startedAt?: string
  deadline?: string
  fencingToken?: number
  traceparent?: string
}

export interface CallMessage extends ScopeMessage {
  type: 'call'
  of: number
  request: number
  function: 'call' | 'probe' | 'check'
  value?: unknown
  key?: string
  notAfter?: number
}

export interface DeliveredError {
  kind: string
  message?: string
  ref?: number
  thrown?: unknown
}

export interface DeliverMessage extends ScopeMessage {
  type: 'deliver'
  request: number
  value?: unknown
  error?: DeliveredError
}

/** The answer to `hello`. */
export interface Greeting {
  type: 'welcome' | 'refused'
  message?: string
  knownDefaults?: string[]
  exitAfterMs?: number
}

export type GatewayMessage =
  | StartMessage
  | CallMessage
  | DeliverMessage
  | { type: 'part'; scope: number; request: number; text: string; requestId?: string | null }
  | { type: 'needsBody'; scope: number; request: number }
  | { type: 'abort'; scope: number }
  | { type: 'end'; scope: number; reason: 'finished' | 'cancelled' | 'suspended' }
  | Greeting
  | { type: 'ping' }
  | { type: 'bye' }
