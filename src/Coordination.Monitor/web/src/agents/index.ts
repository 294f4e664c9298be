export { ContractsPage } from '../contracts/ContractsPage'
export { AgentPage } from './AgentPage'
export { AgentsPage } from './AgentsPage'
export { BackendsPage } from './BackendsPage'
