/** Performs a confirmed plan: observes, decides one step, takes it, and repeats. */
import { isTransientError } from '../../client/calls/retry.ts';
import { QuorateError } from '../../client/errors.ts';
import { isKubeError, isStaleView } from '../../operator/kube/errors.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { isTransient } from '../access/transient-errors.ts';
import { describeOperatorPlan, nextStep, type Progress, type Step, type Write } from './next-step.ts';
import type { Plan } from './plan.ts';
import type { Situation } from './situation.ts';
import type { SuccessorState } from './successor.ts';

export type Run = {
  readonly observe: () => Promise<Situation>;
  /** Resolves with why the write is refused for now, or with null if it was accepted. */
  readonly send: (write: Write) => Promise<string | null>;
  /** Waits until the next observation is due. */
  readonly pause: () => Promise<void>;
  readonly nowMs: () => number;
  readonly report: (line: string) => void;
  /** The time allowed for each member. A snapshot transfer restarts it. */
  readonly timeoutMs: number;
  /** Ends the run before its next write. A write that is under way completes, so that its outcome is known. */
  readonly signal: AbortSignal;
};

export type Result = {
  readonly replaced: readonly string[];
  /** The members that a rerun has to replace. */
  readonly remaining: readonly string[];
  /** The member whose old pod has stopped, and whose successor is not healthy yet. */
  readonly successor: { readonly name: string; readonly remedy: SuccessorState['remedy'] } | null;
  readonly end:
    | { readonly kind: 'Done' | 'Interrupted' }
    | { readonly kind: 'Stopped'; readonly why: string; readonly operatorPlan: string | null };
};

export function runPlan(plan: Plan, run: Run): Promise<Result> {
  return new PlanRunner(plan, run).complete();
}

class PlanRunner {
  readonly #plan: Plan;
  readonly #run: Run;
  readonly #replaced: string[] = [];
  #progress: Progress;
  #successor: Result['successor'] = null;
  #operatorPlan: string | null = null;
  #lastLine = '';
  #lastCause = '';
  #deadlineMs = 0;

  constructor(plan: Plan, run: Run) {
    this.#plan = plan;
    this.#run = run;
    this.#progress = { remaining: plan.targets, current: null };
  }

  async complete(): Promise<Result> {
    const end = await this.#repeat();
    const successor = end.kind === 'Done' ? null : this.#successor;
    const remaining = this.#progress.remaining.map(({ name }) => name).filter((name) => name !== successor?.name);
    return { replaced: this.#replaced, remaining, successor, end };
  }

  async #repeat(): Promise<Result['end']> {
    const { observe, pause, nowMs, signal, timeoutMs } = this.#run;
    this.#restartTimeout();
    while (!signal.aborted) {
      try {
        const situation = await observe();
        if (signal.aborted) break;
        this.#operatorPlan = describeOperatorPlan(situation.view);
        const step = nextStep(situation, this.#plan, this.#progress);
        if (step.kind === 'Done') return step;
        if (step.kind === 'Stop') return this.#stop(step.why);
        await this.#take(step);
        if (step.kind === 'Wait' || step.kind === 'AwaitSuccessor') this.#reportCause(situation);
      } catch (error) {
        if (!(error instanceof UserError || error instanceof QuorateError || isKubeError(error))) throw error;
        if (!isRetryable(error)) return this.#stop(error.message);
        this.#report(`retrying: ${error.message}`);
      }
      if (nowMs() >= this.#deadlineMs) return this.#stop(`timed out after ${timeoutMs / 1000} s: ${this.#lastLine}`);
      await pause();
    }
    return { kind: 'Interrupted' };
  }

  async #take(step: Exclude<Step, { kind: 'Done' | 'Stop' }>): Promise<void> {
    switch (step.kind) {
      case 'Wait':
        return this.#report(`waiting: ${step.why}`);
      case 'AwaitSuccessor':
        this.#progress = { ...this.#progress, current: step.member };
        this.#successor = { name: step.member, remedy: step.remedy };
        if (step.isReceivingSnapshot) this.#restartTimeout();
        return this.#report(`${step.member}: ${step.state}`);
      case 'Replaced':
        this.#progress = {
          remaining: this.#progress.remaining.filter(({ name }) => name !== step.member),
          current: null,
        };
        this.#replaced.push(step.member);
        this.#successor = null;
        this.#restartTimeout();
        return this.#report(`${step.member}: healthy as member ${step.memberId}`);
      default:
        return this.#write(step);
    }
  }

  async #write(write: Write): Promise<void> {
    // Recorded first, because a write that fails may still have taken effect.
    if ('member' in write) this.#progress = { ...this.#progress, current: write.member };
    const refusal = await this.#run.send(write);
    if (refusal !== null) return this.#report(`waiting: ${refusal}`);
    if (write.kind === 'EvictPod') this.#successor = { name: write.member, remedy: null };
    this.#report(describeWrite(write));
  }

  /** An operator that takes actions is making progress, and its plan changes too often to be worth showing. */
  #reportCause({ view }: Situation): void {
    const cause = describeOperatorPlan(view);
    if (view.status.plan?.action !== 'Wait' || cause === this.#lastCause) return;
    this.#lastCause = cause;
    this.#run.report(`  the operator's plan: ${cause}`);
  }

  #stop(why: string): Result['end'] {
    return { kind: 'Stopped', why, operatorPlan: this.#operatorPlan };
  }

  #restartTimeout(): void {
    this.#deadlineMs = this.#run.nowMs() + this.#run.timeoutMs;
  }

  #report(line: string): void {
    if (line !== this.#lastLine) this.#run.report(line);
    this.#lastLine = line;
  }
}

function isRetryable(error: Error): boolean {
  if (error instanceof QuorateError) return error.code === 'transfer_failed' || isTransientError(error);
  return isTransient(error) || isStaleView(error);
}

function describeWrite(write: Write): string {
  switch (write.kind) {
    case 'OrphanSet':
      return `deleted StatefulSet ${write.set.name} without its pods`;
    case 'TransferLeader':
      return `${write.from}: transferred leadership to ${write.to}`;
    case 'DeleteClaim':
      return `${write.member}: deleted claim ${write.claim.name}`;
    case 'EvictPod':
      return `${write.member}: evicted the pod`;
  }
}
