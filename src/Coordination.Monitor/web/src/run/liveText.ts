/** An event of `GET /runs/{id}/feed`, as far as the page uses it. */
export interface FeedEvent {
  cursor: string
  kind: 'run' | 'step' | 'progress' | 'question' | 'text' | 'replaced' | 'gap' | 'end'
  runId: string
  stepId?: string
  name?: string
  text?: string
  reason?: string
}

export interface LiveText {
  runId: string
  stepId: string
  name: string
  text: string
  replaced: boolean
  /** Why a part is missing. */ gap: string | null
}

export interface LiveTexts {
  /** In the order in which they began. */ texts: Map<string, LiveText>
  planNames: Map<string, string>
  /** The run has more texts than the page keeps. */ full: boolean
}

export const mostTexts = 200
export const noTexts: LiveTexts = { texts: new Map(), planNames: new Map(), full: false }

export const withEvents = (before: LiveTexts, events: readonly FeedEvent[]): LiveTexts => {
  const now = { texts: new Map(before.texts), planNames: new Map(before.planNames), full: before.full }
  for (const { kind, runId, stepId = '', name = '', text = '', reason = 'unknown' } of events) {
    if (kind === 'run' && name) now.planNames.set(runId, name)
    if (kind !== 'text' && kind !== 'replaced' && kind !== 'gap') continue
    const key = JSON.stringify([runId, stepId, name])
    if (now.texts.size >= mostTexts && !now.texts.has(key)) {
      now.full = true
      continue
    }
    const old = now.texts.get(key) ?? { runId, stepId, name, text: '', replaced: false, gap: null }
    if (kind === 'text') now.texts.set(key, { ...old, text: old.text + text })
    else if (kind === 'replaced') now.texts.set(key, { ...old, text, replaced: true, gap: null })
    else now.texts.set(key, { ...old, gap: reason })
  }
  return now
}
