import { memo, useEffect, useEffectEvent, useLayoutEffect, useMemo, useRef, useState, type PointerEvent, type RefObject } from 'react'
import { flushSync } from 'react-dom'
import { Button } from '../ui/Button'
import { Glyph } from '../ui/Chip'
import { Untrusted } from '../ui/Untrusted'
import css from './graph.module.css'
import { edgeShapes, nodeHeight, nodeWidth, type Laid } from './graphLines'
import { nodeMark, nodeText, worst, type GraphModel, type GraphNode } from './graphModel'
import type { Point } from './layout'

/** From so many nodes on it has a window of its own, which opens on what needs to be seen. */
const many = 40
/** From so many on only what is seen is drawn. */
const tooMany = 150
const smallest = 0.05
const largest = 1.6
/** Smaller letters cannot be read: what does not fit then is scrolled to. */
const readable = 0.85
/** Words that cannot be read are noise: from afar a step is its colour. */
const far = 0.4

const Step = memo(function Step({
  node,
  place,
  picked,
  pick,
}: {
  node: GraphNode
  place: Point
  picked: boolean
  pick: (node: GraphNode) => void
}) {
  const mark = nodeMark(node.steps)
  return (
    <button
      type="button"
      className={css.node}
      style={{ left: place.x, top: place.y, width: nodeWidth, height: nodeHeight }}
      data-tone={mark.tone}
      data-group={node.group || undefined}
      data-future={node.steps.every(step => step.status === 'pending' || step.status === 'skipped') || undefined}
      aria-pressed={node.group ? undefined : picked}
      onClick={() => pick(node)}
    >
      <span className={css.top}>
        <span>
          <Untrusted text={node.steps[0]?.stepId} line />
        </span>
        {node.group && <span>×{node.steps.length}</span>}
        <Glyph mark={mark} />
      </span>
      <span className={css.sub}>
        <Untrusted text={nodeText(node)} line />
      </span>
    </button>
  )
})

/** Every node in its colour, one shape for each. */
const Colours = memo(function Colours({ model, laid }: { model: GraphModel; laid: Laid }) {
  const shapes = new Map<string, string>()
  for (const node of model.nodes) {
    const place = laid.places[node.id]
    const { tone } = nodeMark(node.steps)
    if (place) shapes.set(tone, `${shapes.get(tone) ?? ''}M${place.x},${place.y}h${nodeWidth}v${nodeHeight}h-${nodeWidth}z`)
  }
  return [...shapes].map(([tone, shape]) => <path key={tone} d={shape} fill={`var(--${tone})`} />)
})

interface Box {
  x: number
  y: number
  width: number
  height: number
}

/** The whole graph, with what is seen of it marked; a press on it leads there. Whoever has no pointer scrolls, or reads the text. */
const SmallMap = ({ model, laid, seen, go }: { model: GraphModel; laid: Laid; seen: Box; go: (to: Point) => void }) => {
  const to = (event: PointerEvent<SVGSVGElement>) => {
    const matrix = event.currentTarget.getScreenCTM()
    if (event.buttons === 1 && matrix) go(new DOMPoint(event.clientX, event.clientY).matrixTransform(matrix.inverse()))
  }
  return (
    <svg
      className={css.map}
      viewBox={`0 0 ${laid.size.width} ${laid.size.height}`}
      aria-hidden="true"
      onPointerDown={event => {
        event.currentTarget.setPointerCapture(event.pointerId)
        to(event)
      }}
      onPointerMove={to}
    >
      <Colours model={model} laid={laid} />
      <rect {...seen} className={css.seen} vectorEffect="non-scaling-stroke" />
    </svg>
  )
}

/** The mouse takes hold of what lies between the nodes; fingers and wheels scroll by themselves. */
const useDragging = (view: RefObject<HTMLDivElement | null>) => {
  const held = useRef<Point | null>(null)
  const letGo = () => {
    held.current = null
  }
  return {
    onPointerDown: (event: PointerEvent) => {
      const element = view.current
      // On its own edge are its scroll bars.
      if (!element || event.pointerType !== 'mouse' || event.button !== 0 || event.target === element) return
      if ((event.target as Element).closest('button')) return
      held.current = { x: event.clientX + element.scrollLeft, y: event.clientY + element.scrollTop }
      element.setPointerCapture(event.pointerId)
    },
    onPointerMove: (event: PointerEvent) => {
      if (held.current) view.current?.scrollTo(held.current.x - event.clientX, held.current.y - event.clientY)
    },
    onPointerUp: letGo,
    onPointerCancel: letGo,
  }
}

interface Props {
  model: GraphModel
  laid: Laid
  /** How wide the page is. */ room: number
  picked: string
  pick: (node: GraphNode) => void
}

/** The graph of the steps: as large as the page lets it be read, and scrolled where it is larger. */
export const GraphView = ({ model, laid, room, picked, pick }: Props) => {
  const { width, height } = laid.size
  const isLarge = model.nodes.length > many
  const [windowHeight] = useState(() => Math.max(440, innerHeight - 340))
  const whole = Math.min(1.1, room / width, isLarge ? windowHeight / height : 1.1)
  const urgent = isLarge ? model.nodes.find(node => !/done|pending|skipped|compensated/.test(worst(node.steps))) : undefined
  const [zoom, setZoom] = useState(() => (isLarge ? (urgent ? readable : whole) : Math.max(readable, whole)))
  const [seen, setSeen] = useState<Box | null>(null)
  const view = useRef<HTMLDivElement>(null)
  const sheet = useRef<HTMLDivElement>(null)
  const dragging = useDragging(view)
  const { lines, heads } = useMemo(() => edgeShapes(model.edges, laid), [model, laid])
  const isWhole = !isLarge && width * zoom <= room

  const look = (by = zoom) => {
    const element = view.current
    if (element && isLarge)
      setSeen({ x: element.scrollLeft / by, y: element.scrollTop / by, width: element.clientWidth / by, height: element.clientHeight / by })
  }
  const centre = ({ x, y }: Point) => {
    const element = view.current
    element?.scrollTo(x * zoom - element.clientWidth / 2, y * zoom - element.clientHeight / 2)
    look()
  }
  /** What lies under a point of the window stays there; without one, what is in its middle. */
  const zoomTo = (wanted: number, under?: Point) => {
    const element = view.current
    const drawing = sheet.current
    if (!element || !drawing) return
    const box = element.getBoundingClientRect()
    const { x, y } = under ?? { x: box.left + element.clientWidth / 2, y: box.top + element.clientHeight / 2 }
    const next = Math.max(smallest, Math.min(largest, wanted))
    const before = drawing.getBoundingClientRect()
    flushSync(() => setZoom(next))
    const now = drawing.getBoundingClientRect()
    element.scrollBy(now.left + ((x - before.left) * next) / zoom - x, now.top + ((y - before.top) * next) / zoom - y)
    look(next)
  }

  const opened = useEffectEvent(() => {
    const place = urgent && laid.places[urgent.id]
    if (place) centre({ x: place.x + nodeWidth / 2, y: place.y + nodeHeight / 2 })
    else look()
  })
  useLayoutEffect(() => opened(), [])
  const turned = useEffectEvent((event: WheelEvent) => {
    if (!event.ctrlKey && !event.metaKey) return
    event.preventDefault()
    zoomTo(zoom * 1.0015 ** -event.deltaY, { x: event.clientX, y: event.clientY })
  })
  useEffect(() => {
    const element = view.current
    const onWheel = (event: WheelEvent) => turned(event)
    // React listens without the right to keep the page from zooming.
    element?.addEventListener('wheel', onWheel, { passive: false })
    return () => element?.removeEventListener('wheel', onWheel)
  }, [])

  const margin = 200 / zoom
  const drawn =
    model.nodes.length <= tooMany
      ? model.nodes
      : model.nodes.filter(node => {
          const { x, y } = laid.places[node.id] ?? { x: 0, y: 0 }
          return (
            seen !== null &&
            x + nodeWidth > seen.x - margin &&
            x < seen.x + seen.width + margin &&
            y + nodeHeight > seen.y - margin &&
            y < seen.y + seen.height + margin
          )
        })
  return (
    <div className={css.graph} data-testid="graph">
      <div
        ref={view}
        className={css.view}
        style={isLarge ? { height: windowHeight } : undefined}
        role="group"
        aria-label="Graph of the steps"
        onScroll={() => look()}
        {...dragging}
      >
        <div ref={sheet} className={css.sheet} style={{ width: width * zoom, height: height * zoom }}>
          <div data-far={zoom < far || undefined} style={{ width, height, transform: `scale(${zoom})` }}>
            <svg width={width} height={height} aria-hidden="true">
              <path d={lines} className={css.lines} />
              <path d={heads} className={css.heads} />
            </svg>
            {drawn.map(node => (
              <Step key={node.id} node={node} place={laid.places[node.id] ?? { x: 0, y: 0 }} picked={picked === node.id} pick={pick} />
            ))}
          </div>
        </div>
      </div>
      {isLarge && seen && <SmallMap model={model} laid={laid} seen={seen} go={centre} />}
      {!isWhole && (
        <div className={css.zoom}>
          <Button small icon="minus" aria-label="Zoom out" onClick={() => zoomTo(zoom / 1.25)} />
          <Button small icon="plus" aria-label="Zoom in" onClick={() => zoomTo(zoom * 1.25)} />
          <Button small icon="fit" aria-label="Fit to view" onClick={() => zoomTo(whole)} />
          <span className="muted">Hold Ctrl and scroll to zoom</span>
        </div>
      )}
    </div>
  )
}
