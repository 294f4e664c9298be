import { layOut, type LayoutRequest } from './layout'

// Laying out two thousand nodes takes seconds, which must not block the page.
self.onmessage = (event: MessageEvent<LayoutRequest>) => self.postMessage(layOut(event.data))
