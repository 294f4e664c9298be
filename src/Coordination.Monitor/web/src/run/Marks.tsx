import { Link } from 'wouter'
import { queryString } from '../api/client'
import { buttonClass } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { Untrusted } from '../ui/Untrusted'
import { useRun } from './context'
import css from './run.module.css'

/** Signs of trouble that caused no failure. */
export const Marks = () => {
  const { id, detail } = useRun()
  const marks = detail.run.marks ?? []
  return (
    marks.length > 0 && (
      <div className={css.remaining} data-testid="marks">
        <Icon name="warn" />
        <ul>
          {marks.map((mark, index) => (
            <li key={index}>
              <strong>
                <Untrusted text={mark.kind} />
              </strong>
              {mark.stepId !== null && (
                <>
                  {' at '}
                  <Link href={`/runs/${id}${queryString({ find: mark.stepId })}`}>
                    <Untrusted text={mark.stepId} inLink />
                  </Link>
                </>
              )}
              : <Untrusted text={mark.reason} />
            </li>
          ))}
        </ul>
      </div>
    )
  )
}

export const CompareWithGood = () => {
  const { id, detail } = useRun()
  return (
    detail.goodRunId && (
      <Link
        className={buttonClass(undefined, true)}
        href={`/runs/compare${queryString({ a: detail.goodRunId, b: id })}`}
        data-testid="compare-good"
      >
        <Icon name="columns" />
        Compare with a good run of this kind
      </Link>
    )
  )
}
