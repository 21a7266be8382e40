/** The button that switches between the system, dark and light themes. The choice is kept in local storage. */
import { byId, setText } from './dom.js';

const themes = ['system', 'dark', 'light'];

export function offerThemes() {
  const button = byId('theme');
  const apply = (/** @type {string} */ theme) => {
    document.documentElement.dataset['theme'] = theme;
    setText(byId('theme-name'), theme);
  };
  apply(localStorage.getItem('theme') ?? 'system');
  button.addEventListener('click', () => {
    const now = document.documentElement.dataset['theme'] ?? 'system';
    const theme = themes[(themes.indexOf(now) + 1) % themes.length] ?? 'system';
    localStorage.setItem('theme', theme);
    apply(theme);
  });
}
