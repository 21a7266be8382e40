/** The header line with the cluster's health, identity and leader. */
import { byId, element, setClass, setText } from '../page/dom.js';
import { count } from '../text/numbers.js';
import { healthOf } from './health.js';
import { leaderOf } from './members.js';

export function summarize(/** @type {import('./members.js').ClusterView} */ view) {
  const { level, text, isStale } = healthOf(view);
  setText(byId('health'), text);
  setClass(byId('health'), level);
  document.body.classList.toggle('is-stale', isStale);
  const { members } = view;
  const self = members.find((member) => member.is_self);
  const leader = leaderOf(view);
  const newest = Math.max(0, ...members.map(({ status }) => status?.revision ?? 0));
  const placeholder = self?.status === undefined ? '–' : 'none';
  const facts = [
    ['cluster', self?.status?.cluster_id ?? placeholder],
    ['leader', leader?.name ?? placeholder],
    ['term', count(leader?.term ?? self?.status?.term)],
    ['revision', count(newest === 0 ? undefined : newest)],
    ['seen by', self?.name ?? ''],
  ];
  const list = byId('summary');
  if (list.childElementCount === 0) {
    list.append(
      ...facts.map(([name = '']) => element('div', {}, element('dt', {}, name), element('dd', { 'data-fact': name }))),
    );
  }
  for (const [name, value = ''] of facts) {
    const shown = list.querySelector(`[data-fact="${name}"]`);
    if (shown !== null) setText(shown, value);
  }
}
