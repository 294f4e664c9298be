import { useEffect, useRef, useState, useSyncExternalStore } from 'react'
import { apiUrl, queryString } from '../api/client'
import { noTexts, withEvents, type FeedEvent } from './liveText'

export type FeedState = 'connecting' | 'live' | 'ended' | 'failed' | 'displaced'

const mostStreams = 2
const drawEveryMs = 100

const onVisibilityChange = (changed: () => void) => {
  document.addEventListener('visibilitychange', changed)
  return () => document.removeEventListener('visibilitychange', changed)
}

/** Browsers allow six HTTP/1.1 connections to a host, so a stream gives way to newer ones of other windows. Returns what frees its place. */
const takePlace = (displaced: () => void): (() => void) => {
  const channel = new BroadcastChannel('coordination-live-text')
  const own = Math.random()
  const newer = new Set<number>()
  channel.addEventListener('message', ({ data }: MessageEvent<{ stream: number; open: boolean }>) => {
    if (data.open) newer.add(data.stream)
    else newer.delete(data.stream)
    if (newer.size >= mostStreams) displaced()
  })
  // oxlint-disable-next-line unicorn/require-post-message-target-origin
  const announce = (open: boolean) => channel.postMessage({ stream: own, open })
  announce(true)
  return () => {
    announce(false)
    channel.close()
  }
}

/** Follows a run's feed while the page is visible. Its component must be keyed by the run's id. */
export const useLiveText = (id: string) => {
  const [shown, setShown] = useState(noTexts)
  const [state, setState] = useState<FeedState>('connecting')
  const cursor = useRef('')
  const visible = useSyncExternalStore(onVisibilityChange, () => !document.hidden)
  const wanted = visible && (state === 'connecting' || state === 'live')

  useEffect(() => {
    if (!wanted) return undefined
    const source = new EventSource(apiUrl(`/runs/${id}/feed${queryString({ after: cursor.current })}`))
    const freePlace = takePlace(() => setState('displaced'))
    const undrawn: FeedEvent[] = []
    const draw = () => {
      const events = undrawn.splice(0)
      if (events.length > 0) setShown(before => withEvents(before, events))
    }
    const drawing = setInterval(draw, drawEveryMs)
    source.addEventListener('open', () => setState('live'))
    source.addEventListener('error', () => setState(source.readyState === EventSource.CLOSED ? 'failed' : 'connecting'))
    source.addEventListener('message', ({ data }: MessageEvent<string>) => {
      const event = JSON.parse(data) as FeedEvent
      undrawn.push(event)
      cursor.current = event.cursor
      if (event.kind !== 'end') return
      source.close()
      draw()
      setState('ended')
    })
    return () => {
      source.close()
      freePlace()
      clearInterval(drawing)
      draw()
    }
  }, [id, wanted])

  return { ...shown, state, reconnect: () => setState('connecting') }
}
