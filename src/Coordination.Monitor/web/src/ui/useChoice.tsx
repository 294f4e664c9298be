import control from './control.module.css'
import { useParam } from './urlState'

export type Options = readonly (readonly [key: string, name: string])[]

/** A choice that the address keeps. Returns its value and its buttons. */
export const useChoice = (param: string, label: string, options: Options, usual: string) => {
  const [text, choose] = useParam(param)
  const chosen = options.some(([key]) => key === text) ? text : usual
  return [
    chosen,
    <span key={param} className={control.segments} style={{ flexWrap: 'wrap' }} role="group" aria-label={label}>
      {options.map(([key, name]) => (
        <button key={key} type="button" aria-pressed={chosen === key} onClick={() => choose(key === usual ? null : key)}>
          {name}
        </button>
      ))}
    </span>,
  ] as const
}
