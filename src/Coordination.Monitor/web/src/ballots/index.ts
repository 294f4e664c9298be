export { BallotPage } from './BallotPage'
export { BallotsPage } from './BallotsPage'
export { IndependencePage } from './IndependencePage'
export { VotersPage } from './VotersPage'
