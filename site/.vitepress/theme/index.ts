import { onContentUpdated, useData, type Theme } from 'vitepress'
import DefaultTheme from 'vitepress/theme'
import { onMounted, watch } from 'vue'
import { drawDiagrams } from './diagrams.ts'
import { chooseTab, markChosenTabs } from './tabs.ts'
// oxlint-disable-next-line import/no-unassigned-import -- Vite bundles the style.
import './style.css'

export default {
  extends: DefaultTheme,
  setup(): void {
    const { isDark } = useData()
    const draw = (): Promise<void> => drawDiagrams(isDark.value)
    onMounted(() => document.addEventListener('click', chooseTab))
    onContentUpdated(markChosenTabs)
    onContentUpdated(draw)
    watch(isDark, draw)
  },
} satisfies Theme
