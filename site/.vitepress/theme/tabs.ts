// The root element's data-language and data-shell decide which tab each group shows. A script in config.ts restores them.
const buttons = '.tabs-of-languages > [role=group] > button'

export function chooseTab({ target }: MouseEvent): void {
  if (!(target instanceof HTMLButtonElement) || !target.matches(buttons)) return
  const { top } = target.getBoundingClientRect()
  const kind = target.parentElement?.ariaLabel === 'Shell' ? 'shell' : 'language'
  document.documentElement.dataset[kind] = target.value
  // The groups above have changed their heights.
  scrollBy(0, target.getBoundingClientRect().top - top)
  markChosenTabs()
  localStorage.setItem(`coordination-${kind}`, target.value)
}

/** Tells screen readers what the style shows. */
export function markChosenTabs(): void {
  const { language = 'csharp', shell = 'sh' } = document.documentElement.dataset
  const chosen = `[data-shown-for~=${language}], [data-shown-for~=${shell}]`
  for (const button of document.querySelectorAll(buttons)) button.ariaPressed = String(button.matches(chosen))
}
