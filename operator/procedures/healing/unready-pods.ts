/** Reports the containers that keep healthy members out of the Services. Only the user can fix those. */
import { firstOf, note, type Rule, skip } from '../rule.ts';

export const unreadyPods: Rule = ({ instances }) =>
  firstOf(
    instances.map(({ isHealthy, pod }) =>
      isHealthy && pod?.isReady === false && pod.containerProblem !== undefined
        ? note(pod.containerProblem.message)
        : skip,
    ),
  );
