import { useState } from 'react'
import { Link } from 'wouter'
import { useApi } from '../api/queries'
import type { EffectPage, EffectView, RunDetail, StepView } from '../api/types'
import { ResolveDialog } from '../effects/ResolveDialog'
import { ActionButton, useRoleWhy } from '../operations/ActionButton'
import { NextDecision } from '../operations/NextDecision'
import { Button } from '../ui/Button'
import { withCents } from '../ui/format'
import { Icon } from '../ui/Icon'
import { Markdown } from '../ui/Markdown'
import { Subject } from '../ui/Subject'
import { Ago, When } from '../ui/Time'
import { Untrusted } from '../ui/Untrusted'
import { useRun } from './context'
import css from './run.module.css'

const about = 'effect:'
/** The question of an effect in doubt has a dialog of its own, with what each answer leads to; it is the one the list of effects opens. */
const Resolve = ({ detail, question }: { detail: RunDetail; question: string }) => {
  const { topic } = useRun()
  const [open, setOpen] = useState<EffectView | null>(null)
  const roleWhy = useRoleWhy('operator')
  const query = useApi<EffectPage>(topic, `/runs/${detail.run.runId}/effects`)
  const effect = query.data?.rows.find(row => row.questionId === question)
  return (
    <>
      <Button
        look="primary"
        why={roleWhy ?? (effect ? null : query.isPending ? 'The effect is loading.' : 'This effect is no longer in doubt.')}
        onClick={() => setOpen(effect ?? null)}
        data-testid="resolve-question"
      >
        Resolve…
      </Button>
      {open && <ResolveDialog effect={open} onClose={() => setOpen(null)} />}
    </>
  )
}

const Asked = ({ detail, step, question }: { detail: RunDetail; step: StepView; question: NonNullable<StepView['question']> }) => {
  const [sent, setSent] = useState<string | null>(null)
  const offer = detail.actions.find(item => item.kind === 'run.answer')
  const id = step.questionId
  return (
    <div className={css.question} data-testid="question">
      <Icon name="person" size={16} />
      <div className="stack" style={{ gap: 4 }}>
        <span className="muted">
          Step <Untrusted text={step.stepId} line /> has a question
          {question.assignee && (
            <>
              {' '}
              for <Untrusted text={question.assignee} line />
            </>
          )}
          {question.askedAt && (
            <>
              , waiting for <Ago at={question.askedAt} />
            </>
          )}
        </span>
        <div>
          <Markdown text={withCents(question.text)} complete />
        </div>
        <Subject text={question.subject} />
        {question.defaultAnswer && (
          <span className="muted">
            Default answer: <Untrusted text={question.defaultAnswer} line mono />
          </span>
        )}
      </div>
      {id !== null && id.startsWith(about) ? (
        <Resolve detail={detail} question={id} />
      ) : sent !== null && sent === id ? (
        <p className="row" role="status">
          <Icon name="check" />
          Your answer was submitted. <NextDecision />
        </p>
      ) : (
        <ActionButton
          look="primary"
          offer={offer}
          label="Answer…"
          intent={{
            kind: 'run.answer',
            targets: [{ run: detail.run.runId, step: step.stepId, ...(id !== null && { question: id }) }],
            options: question.options,
            schema: question.schema,
            about: (
              <>
                <Markdown text={withCents(question.text)} complete />
                <Subject text={question.subject} />
              </>
            ),
            onDone: () => setSent(id),
          }}
        />
      )}
    </div>
  )
}

/** What the run asks a person, with the answer one press away; below, who answered what was asked before. */
export const Questions = ({ detail }: { detail: RunDetail }) => (
  <>
    {detail.steps.map(
      step =>
        step.question && (
          <Asked key={`${step.stepId} ${step.attempt} ${step.questionId}`} detail={detail} step={step} question={step.question} />
        ),
    )}
    {detail.steps.map(
      step =>
        step.answeredAt !== null &&
        step.question === null && (
          <p key={step.stepId} className={css.answered} data-testid="answered">
            <Icon name="check" />
            <span>
              The question of <Untrusted text={step.stepId} line />{' '}
              {step.answeredBy === null ? (
                'got its default answer'
              ) : (
                <>
                  was answered by{' '}
                  <strong>
                    <Untrusted text={step.answeredBy} line />
                  </strong>
                </>
              )}
              , <When at={step.answeredAt} />. <Link href={`/runs/${detail.run.runId}/payloads`}>The answer</Link> is stored with the
              payloads.
            </span>
          </p>
        ),
    )}
  </>
)
