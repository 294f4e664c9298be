import { useState } from 'react'
import { hasRole, still, useApi, useMe } from '../api/queries'
import type { OperationParameters, RunDetail, StepContents } from '../api/types'
import { Button } from '../ui/Button'
import control from '../ui/control.module.css'
import { revealedText } from '../ui/revealed'
import { ErrorPanel, Loading } from '../ui/View'
import { namedSteps, needsStep, parseOutput } from './rerun'

interface Props {
  /** Absent for a selection of runs, which can only start from the beginning. */ run: RunDetail | undefined
  value: OperationParameters
  change: (value: OperationParameters) => void
}

/** Edits one step's output. Until it is edited, the correction counts as missing. */
const Correction = ({ runId, step, set, remove }: { runId: string; step: string; set: (output: unknown) => void; remove: () => void }) => {
  const contents = useApi<StepContents>(still, `/runs/${runId}/steps/${step}/contents`)
  const [text, setText] = useState<string | null>(null)
  if (contents.isPending) return <Loading rows={3} label={`Output of ${step}`} />
  const current = JSON.stringify(contents.data?.payloads.find(one => one.kind === 'output')?.body, null, 2) as string | undefined
  // An output that is too large to show has references in place of its large parts.
  const shown = text ?? (current === undefined || current.includes('"coordination:body"') ? '' : current)
  const fault = text === null ? undefined : parseOutput(text).fault
  return (
    <div className="stack">
      {contents.error && <ErrorPanel error={contents.error} what="the current output" />}
      <label className={control.field}>
        <span>Corrected output of {step}</span>
        <textarea
          className={`${control.input} mono`}
          rows={8}
          spellCheck={false}
          value={shown}
          aria-invalid={fault !== undefined}
          onChange={event => {
            setText(event.target.value)
            set(parseOutput(event.target.value).value)
          }}
          data-testid="rerun-output"
        />
      </label>
      <div className="row">
        <span className="grow muted">{fault}</span>
        <Button small onClick={remove}>
          Keep the original output
        </Button>
      </div>
    </div>
  )
}

const FromStep = ({ run, value, change }: Props & { run: RunDetail }) => {
  const { data: me } = useMe()
  const steps = namedSteps(run.steps)
  const { fromStep = null, outputs: given, ...rest } = value
  const outputs = given ?? {}
  const update = (step: string | null, corrected: Record<string, unknown>) =>
    change({ ...rest, ...(step && { fromStep: step }), ...(step && Object.keys(corrected).length > 0 && { outputs: corrected }) })
  const correctable = steps.filter(step => step.status === 'done' && step.stepId !== fromStep && !Object.hasOwn(outputs, step.stepId))
  return (
    <>
      <label className={control.field}>
        <span>Start from</span>
        <select
          className={control.input}
          value={fromStep ?? ''}
          onChange={event => update(event.target.value, outputs)}
          data-testid="rerun-from"
        >
          <option value="">{needsStep(run) ? 'Choose a step' : 'The beginning (no step is reused)'}</option>
          {steps.map(step => (
            <option key={step.stepId} value={step.stepId}>
              {revealedText(step.stepId === run.run.failedStep ? `${step.stepId} (failed)` : step.stepId)}
            </option>
          ))}
        </select>
      </label>
      {Object.keys(outputs).map(step => (
        <Correction
          key={step}
          runId={run.run.runId}
          step={step}
          set={output => update(fromStep, { ...outputs, [step]: output })}
          remove={() => update(fromStep, Object.fromEntries(Object.entries(outputs).filter(([id]) => id !== step)))}
        />
      ))}
      {fromStep !== null && correctable.length > 0 && hasRole(me, 'payload-reader') && (
        <label className={control.field}>
          <span>Correct an earlier output (optional; the audit log records the read)</span>
          <select
            className={control.input}
            value=""
            onChange={event => update(fromStep, { ...outputs, [event.target.value]: undefined })}
            data-testid="rerun-correct"
          >
            <option value="">Choose a step</option>
            {correctable.map(step => (
              <option key={step.stepId} value={step.stepId}>
                {revealedText(step.stepId)}
              </option>
            ))}
          </select>
        </label>
      )}
    </>
  )
}

export const RunAgainForm = ({ run, value, change }: Props) => (
  <>
    {/* A confirmation holds only for the effects that were listed, so another step withdraws it. */}
    {run && (
      <FromStep run={run} value={value} change={next => change(next.fromStep === value.fromStep ? next : { ...next, force: false })} />
    )}
    <label className={control.choice}>
      <input
        type="checkbox"
        checked={value.force === true}
        onChange={event => change({ ...value, force: event.target.checked })}
        data-testid="rerun-force"
      />
      <span>
        <strong>Allow repeated effects</strong>
        <br />
        <span className="muted">Also repeat effects that were not compensated. The dry run below lists them.</span>
      </span>
    </label>
  </>
)
