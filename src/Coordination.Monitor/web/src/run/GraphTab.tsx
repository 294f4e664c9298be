import { useMemo, useState } from 'react'
import type { StepView } from '../api/types'
import { Button } from '../ui/Button'
import { Glyph } from '../ui/Chip'
import { plural } from '../ui/format'
import { AgentLink } from '../ui/Linked'
import { stepMark } from '../ui/marks'
import { usePrefs } from '../ui/prefs'
import { TwinToggle } from '../ui/Twin'
import { Untrusted } from '../ui/Untrusted'
import { useParam } from '../ui/urlState'
import { useWidth } from '../ui/useWidth'
import { Empty, Loading } from '../ui/View'
import { useRun } from './context'
import { download } from './download'
import { graphSvg } from './exports'
import { depths, graphModel } from './graphModel'
import { GraphView } from './GraphView'
import css from './run.module.css'
import { StepDetail } from './StepDetail'
import { useLayout } from './useLayout'

/** What a page has room for; a narrow window is as wide as it is. */
const widestOf = (room: number): number => (room < 700 ? Math.ceil(room / 0.85) : 1_080)

const Tree = ({ steps, pick, picked }: { steps: readonly StepView[]; pick: (id: string) => void; picked: string }) => {
  const deep = depths(steps)
  return (
    <ul className={css.tree} aria-label="Steps in dependency order" data-testid="graph-text">
      {steps
        .toSorted((a, b) => (deep.get(a.stepId) ?? 0) - (deep.get(b.stepId) ?? 0) || a.position - b.position)
        .map(step => (
          <li
            key={step.stepId}
            style={{ paddingInlineStart: 12 + (deep.get(step.stepId) ?? 0) * 20 }}
            aria-current={picked === step.stepId || undefined}
          >
            <Glyph mark={stepMark(step.status, step.waitKind)} />
            <Button small look="quiet" className="bleed" onClick={() => pick(step.stepId)}>
              <Untrusted text={step.stepId} line />
            </Button>
            {step.agentType !== step.stepId && (
              <span className="truncate">
                <AgentLink type={step.agentType} />
              </span>
            )}
            <span className="grow" />
            {step.dependsOn.length > 0 && (
              <span className="muted truncate">
                after <Untrusted text={step.dependsOn.join(', ')} line />
              </span>
            )}
          </li>
        ))}
    </ul>
  )
}

export const GraphTab = () => {
  const { detail } = useRun()
  const { textTwin } = usePrefs()
  const [picked, pick] = useParam('step')
  const [expanded, setExpanded] = useState<ReadonlySet<string>>(new Set())
  const [page, room] = useWidth<HTMLDivElement>()
  const model = useMemo(() => graphModel(detail.steps, expanded), [detail.steps, expanded])
  const widest = widestOf(room)
  const laid = useLayout(model, widest)
  const step = detail.steps.find(item => item.stepId === picked)
  return (
    <div ref={page}>
      {detail.steps.length === 0 ? (
        <Empty title="No steps yet" icon="flow">
          <p>Steps appear as soon as the plan is accepted.</p>
        </Empty>
      ) : (
        <>
          <div className={css.tools}>
            <span className="muted">
              {plural(detail.steps.length, 'step')}, {plural(model.edges.length, 'dependency', 'dependencies')}
            </span>
            {expanded.size > 0 && (
              <Button small onClick={() => setExpanded(new Set())}>
                Collapse fan-outs
              </Button>
            )}
            <span className="grow" />
            <Button
              small
              icon="download"
              why={laid === null ? 'The layout is still being computed.' : null}
              onClick={() => laid && download(`run-${detail.run.runId}.svg`, 'image/svg+xml', graphSvg(model, laid))}
              data-testid="graph-svg"
            >
              SVG
            </Button>
            <TwinToggle diagram="graph" />
          </div>
          {textTwin ? (
            <Tree steps={detail.steps} pick={pick} picked={picked} />
          ) : laid === null || room === 0 ? (
            <Loading rows={6} label="Computing the layout" />
          ) : (
            <GraphView
              // Another layout is looked at anew.
              key={`${widest} ${expanded.size}`}
              model={model}
              laid={laid}
              room={room - 2}
              picked={picked}
              pick={node => (node.group ? setExpanded(new Set([...expanded, node.id])) : pick(node.id === picked ? null : node.id))}
            />
          )}
        </>
      )}
      {step && <StepDetail step={step} />}
    </div>
  )
}
